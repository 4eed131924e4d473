// Package tidwallwal crash-tests an unmodified github.com/tidwall/wal.
package tidwallwal

import (
	"bytes"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/wal"

	"tornpage/experiments/crashtest"
)

func withLog(dir string, use func(*wal.Log) error) error {
	log, err := wal.Open(dir, &wal.Options{SegmentSize: 8192}) // every write is synced
	if err != nil {
		return err
	}
	return errors.Join(use(log), log.Close())
}

func entry(index uint64) []byte { return bytes.Repeat([]byte{byte(index)}, 1500) }

var appends = crashtest.Test{
	WorkloadDir: func(dir string, ack func(string)) error {
		return withLog(dir, func(log *wal.Log) error {
			for index := uint64(1); index <= 8; index++ {
				if err := log.Write(index, entry(index)); err != nil {
					return err
				}
				ack(fmt.Sprint(index))
			}
			return nil
		})
	},
	CheckDir: func(dir string, acked []string) error {
		return withLog(dir, func(log *wal.Log) error {
			last, err := log.LastIndex()
			if err != nil || last < uint64(len(acked)) {
				return fmt.Errorf("the log ends at entry %d of %d acknowledged: %v", last, len(acked), err)
			} else if err := log.Write(last+1, entry(last+1)); err != nil {
				return err
			}
			for index := uint64(1); index <= last+1; index++ {
				if data, err := log.Read(index); err != nil {
					return err
				} else if !bytes.Equal(data, entry(index)) {
					return fmt.Errorf("entry %d of %d has %d bytes that were never written", index, last, len(data))
				}
			}
			return nil
		})
	},
	Model:      crashtest.Ext4,
	SectorSize: 4096,
	Timeout:    time.Minute,
}

// Open refuses a log whose last entry is incomplete.
// https://github.com/tidwall/wal/issues/21
func TestTornTail(t *testing.T) {
	finding := crashtest.ExpectFailure(t, appends, "^log corrupt$")
	require.Contains(t, finding.Models, crashtest.Kill)
	segment, err := finding.Image().ReadFile("00000000000000000001")
	require.NoError(t, err)
	require.Len(t, segment, 4096) // in the middle of the third entry
}

// Entries have no checksum, so each zero byte at the end of a segment is an empty entry.
func TestZerosBecomeEntries(t *testing.T) {
	crashtest.ExpectFailure(t, appends, "has 0 bytes that were never written")
}
