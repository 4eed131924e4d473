package lake

import (
	"slices"

	"tornpage/engine/compute"
	"tornpage/engine/lake"
	"tornpage/engine/lake/config"
	"tornpage/engine/page"
	"tornpage/engine/wal"
	"tornpage/experiments/scenario"
)

// ChainGauge names the gauge that follows the delta chain of the first page of the key-value table.
const ChainGauge = "deltas on page 0 since its last image"

// chainGauge returns the callback that feeds ChainGauge.
func chainGauge(env *scenario.Env) func(lake.TimelineID, page.ID, wal.LSN, bool) {
	var deltas []wal.LSN // above the newest image
	var newest wal.LSN
	return func(timeline lake.TimelineID, id page.ID, lsn wal.LSN, isDelta bool) {
		if env.OnGauge == nil || timeline != lake.Main || id != (page.ID{Rel: compute.DefaultRel}) {
			return
		}
		switch {
		case !isDelta:
			deltas = slices.DeleteFunc(deltas, func(delta wal.LSN) bool { return delta <= lsn })
		case lsn <= newest: // a pageserver that has restarted ingests some WAL again
			return
		default:
			deltas = append(deltas, lsn)
		}
		newest = max(newest, lsn)
		env.Gauge("", ChainGauge, int64(len(deltas)))
	}
}

// withPageHistory makes a pageserver also report the versions of the main timeline to the run's history of pages.
func withPageHistory(env *scenario.Env, server string, cfg config.Config) config.Config {
	pages, gauge := env.Recorder.Narrative.Pages(), cfg.Events.VersionStored
	if pages.IsDetailed() && gauge != nil {
		cfg.Events.VersionStored = func(timeline lake.TimelineID, id page.ID, lsn wal.LSN, isDelta bool) {
			gauge(timeline, id, lsn, isDelta)
			if timeline == lake.Main {
				pages.Stored(server, id, lsn, isDelta)
			}
		}
	}
	return cfg
}
