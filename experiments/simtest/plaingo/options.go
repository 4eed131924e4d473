//go:build linux && (amd64 || arm64) && !tornpage_guest

package plaingo

import (
	"slices"
	"time"

	"tornpage/engine/host"
	"tornpage/experiments/internal/run"
	"tornpage/experiments/simtest/plaingo/internal/kernel"
	"tornpage/faults"
)

// The settings that only heavy plans use. They are off by default.
const (
	pauseSetting       = "goroutines.pause"
	syncHoldSetting    = "hold.syncs"
	messageHoldSetting = "hold.messages"
	periodSetting      = "load.period"
	burstSetting       = "load.burst"
	deleteSetting      = "load.deletes"
	verifySetting      = "load.verify"
	collectSetting     = "gc.period"
)

var heavySettings = []string{pauseSetting, syncHoldSetting, messageHoldSetting, periodSetting, burstSetting, deleteSetting, verifySetting, collectSetting}

// finalizerFault is the name of collectSetting in Scenario.SkipFaults.
const finalizerFault = "finalizers"

// shutdownSetting restarts every server by SIGTERM before the final reads. It takes the place of a final crash.
const shutdownSetting = "recovery.shutdown"

// unsyncedSetting with the value "lost" makes every power failure lose all that was not synced. Otherwise it loses a random part.
const unsyncedSetting = "fs.unsynced"

// probeSetting turns on contract.Contract.Probe. Every generated plan has it.
const probeSetting = run.ProbeSetting

// allProbes is the value of probeSetting in generated plans. Saved plans with "on" keep the probes of their release.
const allProbes = "all"

// shortSetting saves work after the faults. Clients with a periodSetting drop the operations that outages
// have left over, and the final reads skip the keys that nothing has tried to write.
const shortSetting = "recovery.short"

// optionSettings are the settings that readOptions reads, apart from tcpTimeoutSetting.
var optionSettings = append([]string{probeSetting}, unvariedSettings...)

// unvariedSettings are those for which swarm draws no value.
var unvariedSettings = append([]string{shortSetting, shutdownSetting, ext4Setting, commitSetting, unsyncedSetting, statementSetting}, heavySettings...)

func hasHeavySettings(p faults.Plan) bool {
	return slices.ContainsFunc(p.Config, func(kv faults.KV) bool { return slices.Contains(heavySettings, kv.Key) })
}

// holdSetting describes one of kernel.Holds.
type holdSetting struct {
	key   string
	fault faults.Kind // SkipFaults turns both off
	mark  string
}

var holdSettings = []holdSetting{
	{pauseSetting, faults.KindPause, kernel.MarkPaused},
	{syncHoldSetting, faults.KindStall, kernel.MarkSyncHeld},
	{messageHoldSetting, faults.KindDelay, kernel.MarkMessageHeld},
}

// options are the settings of a plan that apply to the whole run.
type options struct {
	tcpTimeout time.Duration // after which a partition breaks a connection; 0: Linux's default
	holds      kernel.Holds
	period     time.Duration // between the starts of a client's bursts; 0: no pauses
	burst      int           // operations
	probes     bool
	ext4       bool
	short      bool
	verifies   bool
	shutsDown  bool

	deletes      int           // percent of the puts
	collectEvery time.Duration // 0: finalizers never run

	allProbes     bool // also those that plans of earlier releases lack
	inodeCommits  bool // see commitSetting
	losesUnsynced bool

	statementDelay time.Duration // 0: goroutines are not preempted between statements
}

func readOptions(p faults.Plan) (o options, err error) {
	isOther := func(kv faults.KV) bool {
		return kv.Key != tcpTimeoutSetting && !slices.Contains(optionSettings, kv.Key)
	}
	v := faults.NewValues("config", slices.DeleteFunc(slices.Clone(p.Config), isOther))
	o.tcpTimeout = v.Duration(tcpTimeoutSetting, 0, 0, time.Hour)
	o.holds.Goroutine = v.Duration(pauseSetting, 0, 0, time.Minute)
	o.holds.Sync = v.Duration(syncHoldSetting, 0, 0, time.Minute)
	o.holds.Message = v.Duration(messageHoldSetting, 0, 0, time.Minute)
	o.period = v.Duration(periodSetting, 0, 0, 24*time.Hour)
	o.burst = int(v.Int(burstSetting, 1, 1, 1_000_000))
	o.deletes = int(v.Int(deleteSetting, 0, 0, 100))
	o.collectEvery = v.Duration(collectSetting, 0, 0, time.Hour)
	o.verifies = v.Bool(verifySetting, false)
	o.shutsDown = v.Bool(shutdownSetting, false)
	probes := v.Choice(probeSetting, "off", "off", "on", allProbes)
	o.probes, o.allProbes = probes != "off", probes == allProbes
	o.inodeCommits = v.Choice(commitSetting, "all", "all", "inode") == "inode"
	o.losesUnsynced = v.Choice(unsyncedSetting, "random", "random", "lost") == "lost"
	o.ext4 = v.Bool(ext4Setting, false)
	o.short = v.Bool(shortSetting, false)
	o.statementDelay = v.Duration(statementSetting, 0, 0, time.Second)
	return o, v.Err()
}

// holdsOf returns the holds of a server's process.
func (w *world) holdsOf(m host.Machine) kernel.Holds {
	holds := w.holds
	holds.Allowed = func() bool { return !w.run.Env.Quiet() }
	holds.Began = func(mark string) {
		w.held = true
		w.reachIfAwaited(m, mark)
	}
	return holds
}

// Disturbed implements userrun.Extension.
func (w *world) Disturbed() bool { return w.held || len(w.known) > 0 }

// awaitTurn waits until a client's operation with this number is due, or the faults end. The schedule is fixed:
// a client that an outage has held up catches up at full speed, and shrinking does not move the other operations.
func (w *world) awaitTurn(m host.Machine, operation int, r *host.Rand) {
	if w.period == 0 {
		return
	}
	due := w.servedAt + time.Duration(operation/w.burst)*w.period
	if w.burst == 1 { // bursts begin together, but single operations are spread out
		due += time.Duration(r.N(uint64(w.period)))
	}
	for m.Now() < due && !w.run.Env.Quiet() {
		m.Sleep(min(due-m.Now(), w.RecoveryTime/20))
	}
}
