package validate

import (
	"fmt"
	"slices"
	"strings"

	"tornpage/experiments/evidence/fidelity/groupcommit"
	"tornpage/experiments/evidence/fidelity/hostdisk"
	"tornpage/experiments/evidence/fidelity/oltpwal"
	"tornpage/experiments/evidence/fidelity/realdisk"
	"tornpage/experiments/evidence/fidelity/recovery"
	"tornpage/experiments/evidence/fidelity/rig"
	"tornpage/experiments/evidence/fidelity/tornpage"
	"tornpage/experiments/evidence/fidelity/waldevice"
	"tornpage/experiments/evidence/fidelity/walrecords"
	"tornpage/experiments/evidence/fidelity/walvolume"
	"tornpage/experiments/evidence/published/aurora"
	"tornpage/experiments/evidence/published/fpw"
	"tornpage/experiments/evidence/published/lakebase"
	"tornpage/experiments/evidence/published/lazyrestore"
	"tornpage/experiments/evidence/published/ndb"
	"tornpage/experiments/evidence/published/pgpool"
	"tornpage/experiments/study/compare"
)

// Paired returns the experiments that compare storage designs with each other. They say
// nothing about a real server.
func Paired() []compare.Experiment {
	return []compare.Experiment{
		fpw.Experiment(), lakebase.Experiment(),
		aurora.Experiment(), aurora.Aurora(),
		lazyrestore.Experiment(),
		pgpool.Speed(),
		ndb.Experiment(),
	}
}

// Experiments returns the comparisons with a real server, in the order in which they build on each other.
func Experiments() []compare.Experiment {
	return []compare.Experiment{
		walvolume.Experiment(),
		walrecords.Experiment(),
		oltpwal.Experiment(),
		tornpage.Experiment(),
		recovery.Experiment(),
		groupcommit.Experiment(),
		waldevice.Experiment(),
		rig.Experiment(),
		realdisk.Experiment(),
		pgpool.Behaviour(),
		hostdisk.Experiment(),
	}
}

// Find returns the named experiments in the order of the list, or all if there are no names.
func Find(list []compare.Experiment, names ...string) ([]compare.Experiment, error) {
	if len(names) == 0 {
		return list, nil
	}
	var available []string
	for _, e := range list {
		available = append(available, e.Name)
	}
	for _, name := range names {
		if !slices.Contains(available, name) {
			return nil, fmt.Errorf("unknown experiment %q; available: %s", name, strings.Join(available, ", "))
		}
	}
	return slices.DeleteFunc(slices.Clone(list), func(e compare.Experiment) bool { return !slices.Contains(names, e.Name) }), nil
}
