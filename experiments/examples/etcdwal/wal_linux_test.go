// Package etcdwal crash-tests the unmodified write-ahead log of etcd. It uses release
// 3.5, whose package wal does not import gRPC and so compiles quickly.
package etcdwal

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"testing"
	"time"

	"go.etcd.io/etcd/raft/v3/raftpb"
	"go.etcd.io/etcd/server/v3/wal"
	"go.etcd.io/etcd/server/v3/wal/walpb"
	"go.uber.org/zap"

	"tornpage/experiments/crashtest"
)

func init() { wal.SegmentSizeBytes = 8192 }

// withLog reads the whole log, after which it accepts writes.
func withLog(dir string, use func(*wal.WAL, []raftpb.Entry) error) error {
	log, err := wal.Open(zap.NewNop(), filepath.Join(dir, "wal"), walpb.Snapshot{})
	if err != nil {
		return err
	}
	_, _, entries, err := log.ReadAll()
	if err == nil {
		err = use(log, entries)
	}
	return errors.Join(err, log.Close())
}

func payload(index int) []byte { return bytes.Repeat([]byte{byte(index)}, 1500) }

func save(log *wal.WAL, index int) error {
	entry := raftpb.Entry{Term: 1, Index: uint64(index), Data: payload(index)}
	return log.Save(raftpb.HardState{Term: entry.Term, Commit: entry.Index}, []raftpb.Entry{entry})
}

// check recovers as the etcd server does, which repairs a torn tail once. It then appends
// an entry and reads the log again.
func check(dir string, acked []string) error {
	var recovered int
	appendOne := func(log *wal.WAL, entries []raftpb.Entry) error {
		recovered = len(entries)
		return save(log, recovered+1)
	}
	err := withLog(dir, appendOne)
	if errors.Is(err, io.ErrUnexpectedEOF) && wal.Repair(zap.NewNop(), filepath.Join(dir, "wal")) {
		err = withLog(dir, appendOne)
	}
	if err != nil {
		return err
	}
	return withLog(dir, func(_ *wal.WAL, entries []raftpb.Entry) error {
		if recovered < len(acked) || len(entries) != recovered+1 {
			return fmt.Errorf("%d entries acknowledged, %d recovered, %d after one more append", len(acked), recovered, len(entries))
		}
		for i, entry := range entries {
			if !bytes.Equal(entry.Data, payload(i+1)) {
				return fmt.Errorf("entry %d is wrong", i+1)
			}
		}
		return nil
	})
}

func TestAppends(t *testing.T) {
	crashtest.Run(t, crashtest.Test{
		SetupDir: func(dir string) error {
			log, err := wal.Create(zap.NewNop(), filepath.Join(dir, "wal"), nil)
			if err != nil {
				return err
			}
			return log.Close()
		},
		WorkloadDir: func(dir string, ack func(string)) error {
			return withLog(dir, func(log *wal.WAL, _ []raftpb.Entry) error {
				for index := 1; index <= 8; index++ {
					if err := save(log, index); err != nil {
						return err
					}
					ack(fmt.Sprint(index))
				}
				return nil
			})
		},
		CheckDir:  check,
		MaxImages: 150,
		Timeout:   time.Minute,
	})
}
