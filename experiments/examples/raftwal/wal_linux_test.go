// Package raftwal crash-tests an unmodified github.com/hashicorp/raft-wal.
package raftwal

import (
	"bytes"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"

	"tornpage/experiments/crashtest"
)

func withLog(dir string, use func(*wal.WAL) error) error {
	log, err := wal.Open(dir, wal.WithSegmentSize(8192))
	if err != nil {
		return err
	}
	return errors.Join(use(log), log.Close())
}

func entry(index uint64) *raft.Log {
	return &raft.Log{Index: index, Term: 1, Data: bytes.Repeat([]byte{byte(index)}, 1500)}
}

func write(dir string, ack func(string)) error {
	return withLog(dir, func(log *wal.WAL) error {
		for index := uint64(1); index <= 8; index++ {
			if err := log.StoreLog(entry(index)); err != nil {
				return err
			}
			ack(fmt.Sprint(index))
		}
		return nil
	})
}

func read(dir string, acked []string) error {
	return withLog(dir, func(log *wal.WAL) error {
		for index := uint64(1); index <= uint64(len(acked)); index++ {
			var stored raft.Log
			if err := log.GetLog(index, &stored); err != nil || !bytes.Equal(stored.Data, entry(index).Data) {
				return fmt.Errorf("acknowledged entry %d is missing or wrong: %v", index, err)
			}
		}
		return nil
	})
}

func appendOne(dir string, _ []string) error {
	return withLog(dir, func(log *wal.WAL) error {
		last, err := log.LastIndex()
		if err != nil {
			return err
		}
		return log.StoreLog(entry(last + 1))
	})
}

func killed(check func(dir string, acked []string) error) crashtest.Test {
	return crashtest.Test{
		SetupDir:    func(dir string) error { return read(dir, nil) },
		WorkloadDir: write,
		CheckDir:    check,
		Model:       crashtest.Kill,
		Timeout:     time.Minute,
	}
}

// A check that only reads does not reveal the bug of TestSealedSegment.
func TestReadAfterKill(t *testing.T) { crashtest.Run(t, killed(read)) }

// If the process dies after it has sealed a full segment, and before it has recorded the
// next one in the meta store, the log accepts no more entries.
func TestSealedSegment(t *testing.T) {
	crashtest.ExpectFailure(t, killed(appendOne), "segment is sealed")
}
