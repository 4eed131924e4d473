package calibrate

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"tornpage/experiments/whatif"
)

// walSample is what WAL files add to the statistics.
type walSample struct {
	recordBytes float64            // of a record, if the server wrote no images
	compressed  map[string]float64 // by value of wal_compression: size of an image, as a share of the uncompressed one
}

// readWAL analyzes WAL that was written with the given wal_compression.
func readWAL(ctx context.Context, o whatif.Options, compression string) (*walSample, error) {
	r, err := whatif.Analyze(ctx, o)
	if err != nil {
		return nil, err
	}
	const fewestRecords = 100
	if r.Records < fewestRecords {
		return nil, fmt.Errorf("it has %d records, and at least %d are needed", r.Records, fewestRecords)
	}
	s := &walSample{recordBytes: float64(r.WALBytesFPWOff) / float64(r.Records), compressed: map[string]float64{}}
	if r.ImageBytes[compression] == 0 || r.ImageBytes["off"] == 0 {
		return s, nil
	}
	// A record with an image omits the data that the image contains, so an image adds less than its size.
	images := float64(r.FPIBytes) / r.ImageBytes[compression]
	omitted := float64(r.WALBytesFPWOff-(r.WALBytes-r.FPIBytes)-r.ForcedFPIBytes) / images
	for method, size := range r.ImageBytes {
		s.compressed[method] = min(max((size-omitted)/(r.ImageBytes["off"]-omitted), 0.01), 1)
	}
	return s, nil
}

// walBetween selects a part of the WAL at path.
func walBetween(path string, from, to float64) whatif.Options {
	lsn := func(position float64) string {
		return fmt.Sprintf("%X/%X", uint64(position)>>32, uint32(uint64(position)))
	}
	return whatif.Options{Paths: []string{path}, StopAtDamage: true, Start: lsn(from), End: lsn(to)}
}

// pgbenchLog is what the transaction logs of pgbench -l say about the clients.
type pgbenchLog struct {
	clients              map[int]bool
	transactions, lagged int
}

// fixedRate reports whether pgbench ran with -R. Its seventh column is then the schedule
// lag, which is rarely 0. Without -R it can be the number of retries, which usually is.
func (l *pgbenchLog) fixedRate() bool { return l.lagged > l.transactions/2 }

// readPgbenchLogs returns nil if there are no files.
func readPgbenchLogs(files []string) (*pgbenchLog, error) {
	if len(files) == 0 {
		return nil, nil
	}
	l := &pgbenchLog{clients: map[int]bool{}}
	for _, name := range files {
		f, err := os.Open(name)
		if err != nil {
			return nil, err
		}
		if err := errors.Join(l.read(f), f.Close()); err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
	}
	return l, nil
}

// read takes lines of "client transaction latency script seconds microseconds [lag] [retries]".
func (l *pgbenchLog) read(r io.Reader) error {
	const fields, mostClients = 6, 1 << 20
	lines, unfinished := bufio.NewScanner(transform.NewReader(r, unicode.BOMOverride(transform.Nop))), 0
	for number := 1; lines.Scan(); number++ {
		words := strings.Fields(lines.Text())
		switch {
		case len(words) == 0:
			continue
		case unfinished > 0:
			return fmt.Errorf("line %d is not from the transaction log of pgbench -l", unfinished)
		case len(words) < fields: // a running pgbench has written only a part of its last line
			unfinished = number
			continue
		}
		client, err := strconv.Atoi(words[0])
		if err != nil || client < 0 || client > mostClients || len(words) > fields+2 {
			return fmt.Errorf("line %d is not from the transaction log of pgbench -l without --aggregate-interval", number)
		}
		l.clients[client] = true
		l.transactions++
		if len(words) > fields && words[fields] != "0" {
			l.lagged++
		}
	}
	return lines.Err()
}
