package validate

import (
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

// paired are the studies that hold storages of the engine against each other.
func paired() []compare.Study {
	return []compare.Study{
		fpw.Study(), lakebase.Study(),
		aurora.Study(), aurora.Aurora(),
		lazyrestore.Study(),
		pgpool.Speed(),
		ndb.Study(),
	}
}

// studies are all studies of a real server, in the order of the parts.
func studies() []compare.Study {
	return []compare.Study{
		walvolume.Study(),
		walrecords.Study(),
		oltpwal.Study(),
		tornpage.Study(),
		recovery.Study(),
		groupcommit.Study(),
		waldevice.Study(),
		rig.Study(),
		realdisk.Study(),
		pgpool.Behaviour(),
		hostdisk.Study(),
	}
}
