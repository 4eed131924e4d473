package storytest

import (
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments"
	"tornpage/experiments/harness/story"
	"tornpage/faults"
)

// Plans that fail without a planted bug, since they are beyond every budget.
const (
	// The log's disk acknowledges syncs that it does not do, and then power fails.
	lying = `tornpage plan 1
scenario  local/register   clients=2 keys=6 ops=12 after=0
seed      8
at 20ms for 500ms  disk db-m/wal lost-sync
at 200ms          power-off db-m
at 201ms          boot db-m
`
	// Pages tear, and nobody can see it.
	torn = `tornpage plan 1
scenario  local/register   clients=2 keys=24 ops=60 after=0
config    fpw=off checksums=off value.bytes=200
seed      15
at 200ms  power-off db-m
at 201ms  boot db-m
`
	// Pages tear, and the engine sees it.
	refused = `tornpage plan 1
scenario  local/register   clients=2 keys=24 ops=60 after=0
config    fpw=off checksums=on value.bytes=200
seed      15
at 200ms  power-off db-m
at 201ms  boot db-m
`
	// The same, and damaged pages are given up.
	zeroed = `tornpage plan 1
scenario  local/register   clients=2 keys=24 ops=60 after=0
config    fpw=off checksums=on zero-damaged=on value.bytes=200
seed      15
at 200ms  power-off db-m
at 201ms  boot db-m
`
	// Accounts, on other machines.
	remote = `tornpage plan 1
scenario  remote/register   clients=2 keys=24 ops=60 after=0
seed      0
at 20ms for 800ms  disk log-m/log lost-sync
at 300ms          power-off log-m
at 301ms          boot log-m
`
)

// plans are all of them, the one that takes longest last.
// Four of six storage nodes lose their disks: nobody can say what the volume held.
const quorum = `tornpage plan 1
scenario  quorum/register clients=4 ops=40
config    quorum.groups=1
seed      1
at 100ms           disk s1-m/hotlog lose
at 100ms           disk s2-m/hotlog lose
at 100ms           disk s3-m/hotlog lose
at 100ms           disk s4-m/hotlog lose
at 100ms for 10ms  zone a down
at 100ms for 10ms  zone b down
at 100ms for 10ms  zone c down
at 200ms           quiet
`

var plans = []struct{ name, text string }{{"lying", lying}, {"torn", torn}, {"remote", remote}, {"zeroed", zeroed}, {"refused", refused}, {"quorum", quorum}}

func scenarioOf(t *testing.T, text string) (experiments.Scenario, faults.Plan) {
	t.Helper()
	p, err := faults.Parse("test", text)
	require.NoError(t, err)
	sc, err := experiments.Find(p.Scenario)
	require.NoError(t, err)
	return sc, p
}

// told keeps what Tell made of each plan: several tests look at the same.
var told = struct {
	sync.Mutex
	stories map[string]*story.Story
}{stories: map[string]*story.Story{}}

func tell(t *testing.T, text string) *story.Story {
	t.Helper()
	told.Lock()
	defer told.Unlock()
	if told.stories[text] == nil {
		sc, p := scenarioOf(t, text)
		s, err := story.Tell(sc.Harness(), p, story.More{})
		require.NoError(t, err)
		told.stories[text] = s
	}
	return told.stories[text]
}
