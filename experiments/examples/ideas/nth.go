package main

import (
	"tornpage/engine/host"
	storage "tornpage/engine/local"
	"tornpage/engine/wal"
	"tornpage/experiments/design/local"
	"tornpage/experiments/scenario"
)

// nthPolicy logs images only after every Nth checkpoint, and starts redo at the last of those.
func nthPolicy(n int) storage.ImagePolicy {
	return storage.ImagePolicy{
		RedoStart: func(starts []wal.LSN) wal.LSN {
			if len(starts) > n {
				return starts[n] // this checkpoint
			}
			return starts[0] // where redo starts already
		},
		OnChange: func(p storage.PageState) bool { return p.LastImage <= p.RedoStart },
	}
}

func readEvery(v *scenario.Values) int64 {
	return v.Config("nth.every", "checkpoints per round of page images").Runtime().Int(4, 1, 1000)
}

func everyNth() scenario.Design {
	d := local.WithImagePolicy(local.Design(), func(env *scenario.Env, _ host.Machine) storage.ImagePolicy {
		return nthPolicy(int(readEvery(env.Values)))
	})
	d.Name, d.About = "nth", "page images only after every Nth checkpoint"
	d.Settings = append(d.Settings, scenario.Declare(readEvery)...)
	return d
}
