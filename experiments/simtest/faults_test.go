package simtest_test

import (
	"fmt"
	"testing"
	"time"

	"tornpage/experiments/simtest"
)

// Without full-page writes, redo cannot repair a page that a power cut has torn.
func TestTornPage(t *testing.T) {
	simtest.Builtin(t, "local/register",
		simtest.Set("full_page_writes", "off"),
		simtest.Faults("at 100ms for 10ms power-off db-m"),
		simtest.Expect("pages"))
}

// Three of six copies are no write quorum, so commits wait until a fourth is back. None is lost.
func TestQuorumLoss(t *testing.T) {
	simtest.Builtin(t, "quorum/register",
		simtest.Faults("at 50ms for 300ms zone c down", "at 100ms for 100ms power-off s2-m"),
		simtest.Check(func(r simtest.Result) error {
			if r.LongestStall > 200*time.Millisecond {
				return fmt.Errorf("commits stalled for %v", r.LongestStall)
			}
			return nil
		}))
}

// Node s6 misses some WAL. Gossip fills the gap, so s6 can make up the write quorum when two other nodes fail.
func TestGossipGap(t *testing.T) {
	simtest.Builtin(t, "quorum/register",
		simtest.Faults("at 40ms for 20ms cut db -> s6", "at 150ms for 200ms power-off s1-m", "at 150ms for 200ms power-off s3-m"),
		simtest.Check(func(r simtest.Result) error {
			if r.LongestStall > 100*time.Millisecond {
				return fmt.Errorf("commits stalled for %v", r.LongestStall)
			}
			return nil
		}))
}

// A commit needs four of six acknowledgements, so it does not wait for two that are late.
func TestDelayedAcks(t *testing.T) {
	simtest.Builtin(t, "quorum/register",
		simtest.Faults("at 50ms for 200ms link s5 -> db delay=50ms", "at 50ms for 200ms link s6 -> db delay=50ms"),
		simtest.Check(func(r simtest.Result) error {
			if r.SlowestCommit >= 50*time.Millisecond {
				return fmt.Errorf("a commit took %v", r.SlowestCommit)
			}
			return nil
		}))
}
