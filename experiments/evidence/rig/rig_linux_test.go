package main

import (
	"errors"
	"io"
	"net"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/evidence/fidelity/rig/rigcase"
)

func TestDiskIsOneQueue(t *testing.T) {
	d := &disk{syncTime: 8 * time.Millisecond, bytesPerSecond: 1e6, iops: 250}
	now := time.Now()
	require.Equal(t, now, d.enqueue(now, 1<<20, false), "not limited yet")
	d.setLimited(true)
	require.Equal(t, 4*time.Millisecond, d.enqueue(now, 512, true).Sub(now), "limited by IOPS")
	require.Equal(t, 504*time.Millisecond, d.enqueue(now, 500_000, false).Sub(now), "limited by throughput, behind the first")
	require.Equal(t, 8*time.Millisecond, d.flush(now).Sub(now), "a flush does not queue")
	require.Equal(t, rigcase.DiskCounters{Ops: 2, Reads: 1, Bytes: 500_512, Flushes: 1}, d.setLimited(false))
}

func TestLinkKeepsOrderAndCloses(t *testing.T) {
	sender, from := net.Pipe()
	to, receiver := net.Pipe()
	go forward(from, to, time.Millisecond)
	for _, part := range []string{"first ", "second"} {
		_, err := io.WriteString(sender, part)
		require.NoError(t, err)
	}
	require.NoError(t, sender.Close())
	received, err := io.ReadAll(receiver)
	require.NoError(t, err)
	require.Equal(t, "first second", string(received))
}

func TestCleanupContinuesAfterAnError(t *testing.T) {
	var undo cleanup
	var order []int
	failure := errors.New("busy")
	for i, err := range []error{nil, failure, nil} {
		undo.push(func() error {
			order = append(order, i)
			return err
		})
	}
	require.ErrorIs(t, undo.unwind(), failure)
	require.Equal(t, []int{2, 1, 0}, order)
}

func TestParseReports(t *testing.T) {
	l, err := parsePgbenchLog("0 1 3000 0 1700000000 1\n1 1 1000 0 1700000000 2\n")
	require.NoError(t, err)
	require.Equal(t, latencies{2, 2, 3}, l)
	_, err = parsePgbenchLog("")
	require.ErrorIs(t, err, errNoTransactions)
	_, err = parsePgbenchLog("0 1 failed 0\n")
	require.ErrorContains(t, err, "no latency")

	l, err = parseSysbench("    transactions:   250  (49.9 per sec.)\n  min: 1.00\n  avg:   20.5\n  99th percentile:   41.10\n")
	require.NoError(t, err)
	require.Equal(t, latencies{250, 20.5, 41.1}, l)
	_, err = parseSysbench("FATAL: no connection")
	require.ErrorContains(t, err, "FATAL: no connection")
}
