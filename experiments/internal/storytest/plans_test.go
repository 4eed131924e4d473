package storytest

import (
	"errors"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments"
	"tornpage/experiments/harness/story"
	"tornpage/faults"
	"tornpage/internal/reseed"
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

// plans are all of them, the one that takes longest last, each with the check that it breaks and a part of the cause.
var plans = []struct{ name, text, check, cause string }{
	{"lying", lying, "durable", "lost-sync"},
	{"torn", torn, "pages", "a torn page"},
	{"remote", remote, "durable", "lost-sync"},
	{"zeroed", zeroed, "durable", "a torn page"},
	{"refused", refused, "progress", "a torn page"},
	{"quorum", quorum, "progress", "hotlog lose"},
}

func scenarioOf(t *testing.T, text string) (experiments.Scenario, faults.Plan) {
	t.Helper()
	p, err := faults.Parse("test", text)
	require.NoError(t, err)
	sc, err := experiments.Find(p.Scenario)
	require.NoError(t, err)
	return sc, p
}

// told keeps what Tell made of each plan, or nil if the plan passes: several tests look at the same.
var told = struct {
	sync.Mutex
	stories map[string]*story.Story
}{stories: map[string]*story.Story{}}

// tell returns the story of the first seed that fails, beginning with the plan's own.
func tell(t *testing.T, text string) *story.Story {
	t.Helper()
	return tellWhere(t, text, func(*story.Story) bool { return true })
}

// tellWhere is like tell, for a failure of a particular kind.
func tellWhere(t *testing.T, text string, shows func(*story.Story) bool) *story.Story {
	t.Helper()
	told.Lock()
	defer told.Unlock()

	return told.stories[reseed.Plan(t, text, func(text string) bool {
		s, isKnown := told.stories[text]
		if !isKnown {
			sc, p := scenarioOf(t, text)
			var err error
			if s, err = story.Tell(sc.Harness(), p, story.More{}); !errors.Is(err, story.ErrGreen) {
				require.NoError(t, err)
			}
			told.stories[text] = s
		}
		return s != nil && shows(s)
	})]
}
