package study

import (
	"fmt"
	"slices"
	"strings"

	"tornpage/experiments/scenario"
)

// The keys of the metrics that leave out the work in a growing backlog.
var (
	diskVolumes    = []string{DiskBytes, DeviceBytes, "disk_read_bytes_per_txn", "syncs_per_txn"}
	networkVolumes = []string{NetworkBytes, Messages, layerUploads}
)

const layerUploads = "layer_upload_bytes" + perTxn

// isSpeed reports whether a metric is a rate or a latency of transactions.
func isSpeed(key string) bool {
	return strings.HasSuffix(key, perMinute) || slices.Contains([]string{Throughput, TxnP50, TxnP99, CommitP50, CommitP99, PageReadP50, PageReadP99}, key)
}

func (a *Arm) hasUsersWindow() bool { return a.server.HasOwnDuration() || a.run.HasFaults() }

// withholdBacklog withholds the figures that depend on a backlog which was not steady in one of the arm's points.
func (a *Arm) withholdBacklog(p *Point, b scenario.Backlog) {
	remedy := fmt.Sprintf("--set window.backlog=%.0f measures for longer", max(4*a.run.Number("window.backlog"), 1e6))
	if a.run.HasFaults() {
		remedy = "leave out --fault"
	} else if a.server.HasOwnDuration() {
		remedy = "leave out --duration"
	} else if a.run.Partial {
		remedy = "--set window=cycles simulates whole cycles"
	}
	reason := fmt.Sprintf("the window covered no whole cycle of the backlog of %s (%s)", b.Name, remedy)
	if b.LimitsSpeed {
		reason = fmt.Sprintf("the backlog of %s was still growing, so that speed cannot last (%s)", b.Name, remedy)
	}

	a.withhold(reason, diskVolumes...)
	if b.IsSent {
		a.withhold(reason, networkVolumes...)
	}

	// A user who has chosen the window has asked for the speed in it.
	// Otherwise the missing work matters where it would compete with the sessions' page reads.
	const noticeableShare = 0.01
	if a.hasUsersWindow() || !b.LimitsSpeed && p.PageReadShare <= noticeableShare {
		return
	}
	for key := range a.Metrics {
		if isSpeed(key) {
			a.withhold(reason, key)
		}
	}
}

// unsustainableSpeed warns of the arms whose throughput is that of the user's window, and would fall in a longer one.
func (r *Result) unsustainableSpeed() string {
	phrases := r.groupArms(func(a *Arm) string {
		for _, p := range a.Points {
			i := slices.IndexFunc(p.Unsteady, func(b scenario.Backlog) bool { return b.LimitsSpeed })
			if i >= 0 && a.Withheld[Throughput] == "" && !a.run.HasFaults() {
				return "the backlog of " + p.Unsteady[i].Name + " was still growing"
			}
		}
		return ""
	})
	if len(phrases) == 0 {
		return ""
	}
	return "Throughput is too high to last: " + strings.Join(phrases, "; ") + ". Leave out --duration to see the steady state."
}
