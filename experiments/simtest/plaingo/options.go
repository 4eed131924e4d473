//go:build linux && (amd64 || arm64) && !tornpage_guest

package plaingo

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"tornpage/engine/host"
	"tornpage/experiments/harness/setting"
	"tornpage/experiments/simtest/plaingo/internal/kernel"
	"tornpage/faults"
)

// The settings that act until a plan's quiet step. They are off by default.
const (
	pauseSetting       = "goroutines.pause"
	syncHoldSetting    = "hold.syncs"
	messageHoldSetting = "hold.messages"
	startSetting       = "load.start"
	periodSetting      = "load.period"
	burstSetting       = "load.burst"
	deleteSetting      = "load.deletes"
	verifySetting      = "load.verify"
	collectSetting     = "gc.period"
)

var lastingSettings = []string{
	pauseSetting, syncHoldSetting, messageHoldSetting, periodSetting, burstSetting, deleteSetting, verifySetting, collectSetting,
	delaySetting, delayAlias,
}

// finalizerFault is the name of collectSetting in Scenario.SkipFaults.
const finalizerFault = "finalizers"

// unsyncedSetting with the value "lost" makes every power failure lose all that was not synced. Otherwise it loses a random part.
const unsyncedSetting = "fs.unsynced"

// shortSetting saves work after the faults. Clients with a periodSetting drop the operations that outages
// have left over, and the final reads skip the keys that nothing has tried to write.
const shortSetting = "recovery.short"

// ownSettings are the keys that setting.ReadGoServers reads.
var ownSettings = sync.OnceValue(func() (keys []string) {
	for _, s := range setting.Declare(setting.ReadGoServers) {
		keys = append(keys, s.Key)
	}
	return keys
})

func hasLastingSettings(p faults.Plan) bool {
	return slices.ContainsFunc(p.Config, func(kv faults.KV) bool { return slices.Contains(lastingSettings, kv.Key) })
}

// readOptions reads the settings of a plan that apply to the whole run.
func readOptions(p faults.Plan) (setting.GoServers, error) {
	isOther := func(kv faults.KV) bool { return !slices.Contains(ownSettings(), kv.Key) }
	v := setting.NewValues(faults.Plan{Config: slices.DeleteFunc(slices.Clone(p.Config), isOther)}, nil)
	options := setting.ReadGoServers(v)
	return options, v.Err(nil)
}

// holdsOf returns the holds of a server's process.
func (w *world) holdsOf(m host.Machine) kernel.Holds {
	holds := kernel.Holds{Goroutine: w.options.Pause, Sync: w.options.HoldSyncs, Message: w.options.HoldMessages}
	holds.Allowed = func() bool { return !w.run.Env.Quiet() }
	holds.Began = func(mark string) {
		w.noteHold()
		w.reachIfAwaited(m, mark)
	}
	return holds
}

// noteHold records that some server's goroutine, sync or message is being held.
func (w *world) noteHold() { w.heldAt = w.run.Env.World.Event() }

// Disturbed implements userrun.Extension. A known failure can leave any state behind.
func (w *world) Disturbed(server string, since uint64) bool {
	return w.heldAt > since || w.server(server).damaged || len(w.known) > 0
}

// awaitTurn waits until a client's operation with this number is due, or the faults end. The schedule is fixed:
// a client that an outage has held up catches up at full speed, and shrinking does not move the other operations.
func (w *world) awaitTurn(m host.Machine, operation int, r *host.Rand) {
	if w.options.Period == 0 {
		return
	}
	due := cmp.Or(w.options.Start, w.servedAt) + time.Duration(operation/w.options.Burst)*w.options.Period
	if w.options.Burst == 1 { // bursts begin together, but single operations are spread out
		due += time.Duration(r.N(uint64(w.options.Period)))
	}
	for m.Now() < due && !w.run.Env.Quiet() {
		m.Sleep(min(due-m.Now(), w.RecoveryTime/20))
	}
}
