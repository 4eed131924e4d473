package rig

import (
	"fmt"

	"tornpage/experiments/study"
	"tornpage/experiments/study/compare"
)

const replayRate = "replay rate, txn/s"

// replayTable has the cases that measure a standby's replay.
func (all setups) replayTable() compare.Table {
	t := compare.Table{Title: "Replay: measured / tornpage, and the error", Header: []string{"#", "txn/s replayed"}, Right: []int{0, 1}}
	for i, s := range all {
		if s.Replay {
			figures := cell("%.1f", s.replayed, s.simulated(study.ReplayRate), s.replayed.agree(latencySpread))
			t.Rows = append(t.Rows, []string{fmt.Sprint(i + 1), figures})
		}
	}
	return t
}
