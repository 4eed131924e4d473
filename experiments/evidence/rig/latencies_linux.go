package main

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// latencies summarizes the transactions of a run. There is at least one.
type latencies struct {
	transactions  int64
	meanMS, p99MS float64
}

var errNoTransactions = errors.New("no transaction finished; use a faster disk or more seconds")

var sysbenchReport = regexp.MustCompile(`(?s)transactions: +(\d+).*avg: +([\d.]+).*99th percentile: +([\d.]+)`)

func parseSysbench(report string) (l latencies, err error) {
	match := sysbenchReport.FindStringSubmatch(report)
	if match == nil {
		return l, fmt.Errorf("sysbench printed no summary:\n%s", lastLines(report))
	}
	_, err = fmt.Sscan(strings.Join(match[1:], " "), &l.transactions, &l.meanMS, &l.p99MS)
	if err == nil && l.transactions == 0 {
		err = errNoTransactions
	}
	return l, err
}

// parsePgbenchLog reads the file of pgbench --log, whose third column is microseconds.
func parsePgbenchLog(log string) (latencies, error) {
	var all []float64
	var sum float64
	for line := range strings.Lines(log) {
		columns := append(strings.Fields(line), "", "", "")
		microseconds, err := strconv.ParseFloat(columns[2], 64)
		if err != nil {
			return latencies{}, fmt.Errorf("pgbench logged no latency in %q", line)
		}
		all = append(all, microseconds/1000)
		sum += microseconds / 1000
	}
	if len(all) == 0 {
		return latencies{}, errNoTransactions
	}
	slices.Sort(all)
	return latencies{int64(len(all)), sum / float64(len(all)), all[len(all)*99/100]}, nil
}
