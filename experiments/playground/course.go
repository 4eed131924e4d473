package playground

import (
	"fmt"
	"time"
)

// stop is one screen of the course. It opens on a scene of a write, and one click answers its question.
type stop struct {
	Title    string        `json:"title"`
	Plan     string        `json:"plan"`
	At       time.Duration `json:"at"`    // the stop follows the first write from this time on
	Scene    string        `json:"scene"` // the kind of inspect.Scene on which it opens
	Question string        `json:"question"`
	Answer   string        `json:"answer"` // the kind of the scene that answers it, or "cut" for a power cut
}

// coursePlan has slow flushes, so that commits share them. Its pool holds the table, so that a page is written after its commit.
// Every write commits, and all stops have the seed of the playground's menu.
func coursePlan(design, params, config, steps string) string {
	const format = "tornpage plan 1\nscenario %s/register mix=groups %s\nconfig disk.sync=2ms pool.pages=64 %s\nseed 3\n%s"
	return fmt.Sprintf(format, design, params, config, steps)
}

const (
	courseTime = 250 * time.Millisecond // every design has started by then
	oneKey     = "group=1 clients=2 think=20ms keys=12"
	longRows   = "value.bytes=1900 value.fixed=on checkpoint.records=16 checkpoint.target=0" // a write changes several sectors, and reaches its file soon
)

var course = []stop{
	{"One server", coursePlan("local", oneKey, longRows, ""), courseTime, "answer",
		"The client has its answer, but the data file does not have the new row. Does the write survive a power cut?", "cut"},
	{"Group commit", coursePlan("local", "group=1 clients=16 think=1ms writes=100 keys=96", "checkpoint.records=0 wal.segment=1MiB", ""), courseTime, "append",
		"A flush takes about 2 ms, and 16 clients are writing. Does each commit need a flush of its own?", "flush"},
	{"A standby", coursePlan("streaming", oneKey, longRows, ""), courseTime, "flush",
		"The commit is on db's disk. What else must happen before the client is answered?", "copies"},
	{"Aurora's quorum", coursePlan("quorum", oneKey, "", ""), courseTime, "flush",
		"Six storage nodes keep the WAL. How many must sync the commit before the client is answered?", "copies"},
	{"Gossip", coursePlan("quorum", oneKey, "quorum.past=256KiB", "at 240ms for 40ms cut db -> s6\n"), courseTime, "copies",
		"The network has dropped this record on its way to s6. Where does s6 get it from?", "late"},
	{"Neon's deltas", coursePlan("lake", oneKey, "fpw=off", ""), courseTime, "answer",
		"Neon's server db has no data file. Where does the changed row go?", "delta"},
	{"A torn page", coursePlan("local", oneKey, longRows, ""), courseTime, "written",
		"If a power cut tears this page, is the row lost? And without full-page writes?", "cut"},
	{"Stale, but consistent", coursePlan("streaming", "clients=8 think=4ms keys=6 writes=10", "standby.sync=off", "at 200ms for 200ms link db -> db2 delay=20ms\n"), courseTime, "answer",
		"This transaction changed three keys, and the standby db2 lags behind. Can its readers see only some of the three?", "replica"},
}
