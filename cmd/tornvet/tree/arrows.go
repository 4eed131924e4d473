package tree

import (
	"fmt"
	"strconv"
	"strings"
)

// An arrow says what the packages of one layer may import of the module.
// Layers and imports are paths below the module; "x/..." is x and all below it.
type arrow struct {
	from  string
	may   []string
	never []string // taken out of may again
	why   string
	// testsToo denies its tests what testMay allows others, because "go mod tidy" makes users download what they need.
	testsToo bool
}

// oshost is named often: what knows the real machine cannot be simulated.
var oshost = []string{"engine/host/oshost/..."}

// The internal packages of experiments that run the database, and those that use the runner or the registry.
var (
	aboveRunner    = []string{"experiments/demo/torndemo", "experiments/evidence/fidelity/...", "experiments/evidence/published/...", "experiments/demo/recording"}
	runnerAndAbove = append([]string{"experiments/dbrun/runner"}, aboveRunner...)
	benchAndAbove  = append([]string{"experiments/dbrun/bench", "experiments/dbrun/deploy"}, runnerAndAbove...)
	dbrunAndAbove  = append([]string{"experiments/dbrun"}, benchAndAbove...)
)

// arrows is rule T1. The longest layer that fits a package decides; no arrow of
// an outer layer applies besides.
var arrows = []arrow{
	{
		from: ".",
		why:  "the root package is only a guide to the others",
	},
	{
		from: "cmd/...",
		may:  []string{"cmd/...", "experiments/...", "checkers/...", "faults/...", "sim/...", "engine/...", "model/...", "internal/..."},
		why:  "commands are the top: nothing imports them",
	},
	{
		from: "experiments/...",
		may:  []string{"experiments/...", "checkers/...", "faults/...", "sim/...", "engine/...", "model/...", "internal/..."},
		why:  "an experiment puts engine, world, faults and checkers together; how it is shown belongs to cmd",
	},
	{
		from: "experiments/examples/ideas",
		may:  []string{"cmd/tornpage/cli", "experiments/design/...", "experiments/scenario", "engine/..."},
		why:  "the ideas are a user's program, which adds designs to the command",
	},
	{
		from: "internal/...",
		why:  "helpers for reading input and writing output know nothing about databases",
	},
	{
		from: "internal/program",
		may:  []string{"internal/shell"},
		why:  "describing the executable needs only quoting",
	},
	{
		from: "internal/textin",
		may:  []string{"internal/outfile"},
		why:  "a file that is read must not be replaced by an output",
	},
	{
		from: "internal/filecache",
		may:  []string{"internal/tempfile"},
		why:  "a cache of files needs only the free disk space",
	},
	{
		from: "internal/crash/...",
		may:  []string{"internal/..."},
		why:  "crash images of ordinary programs need neither the engine nor the simulator",
	},
	{
		from: "experiments/crashtest",
		may:  []string{"internal/..."},
		why:  "a crash test of ordinary code should not have to compile the engine or the simulator",
	},
	{
		from: "experiments/scenario",
		may:  belowRunner(), never: dbrunAndAbove,
		why: "the contract depends on neither the runner nor any design or workload",
	},
	{
		from: "experiments/harness/setting",
		may:  belowRun(), testsToo: true,
		why: "the settings of every run know no database",
	},
	{
		from: "experiments/harness/journal",
		may:  []string{"checkers", "engine/page"}, testsToo: true,
		why: "every run has a recorder, which can write a journal",
	},
	{
		from: "experiments/harness/pagehistory",
		may:  []string{"sim/...", "engine/page"},
		why:  "statements read it, so it must not link the database",
	},
	{
		from: "experiments/harness/narrative",
		may:  belowRun(), testsToo: true,
		why: "every run has statements, also that of a user's servers",
	},
	{
		from: "experiments/harness/run",
		may:  belowRun("experiments/harness/setting", "experiments/harness/journal"), testsToo: true,
		why: "a run knows a world, a plan, clients and verdicts, but not what it tests",
	},
	{
		from: "experiments/harness/userrun",
		may:  withRun(), testsToo: true,
		why: "a user's servers need no database",
	},
	{
		from: "experiments/harness/search",
		may:  withRun(), testsToo: true,
		why: "one search serves every scenario",
	},
	{
		from: "experiments/internal/triage/...",
		may:  withRun("experiments/internal/triage/...", "experiments/harness/style"), testsToo: true,
		why: "one shrinker and one report serve every scenario",
	},
	{
		from: "experiments/simtest/internal/driver",
		may:  withDriver(), testsToo: true,
		why: "plaingo imports the driver, and must not link the database",
	},
	{
		from: "experiments/simtest/plaingo/...",
		may:  withDriver("experiments/simtest/plaingo/...", "experiments/simtest/internal/..."), testsToo: true,
		why: "a test of an ordinary Go server must not download or compile the database",
	},
	{
		from: "experiments/simtest/plaingo/internal/scripttest",
		may:  withDriver("experiments/simtest/..."),
		why:  "it tests plaingo with kvtest's scripts, and nothing imports it",
	},
	{
		from: "experiments/dbrun",
		may:  belowRunner("experiments/scenario"), never: benchAndAbove,
		why: "the database's part of a run is the same in every kind of run, and for every design",
	},
	{
		from: "experiments/dbrun/bench",
		may:  belowRunner("experiments/scenario", "experiments/workload/session"), never: runnerAndAbove,
		why: "a benchmark runs any design and any workload",
	},
	{
		from: "experiments/dbrun/deploy",
		may:  belowRunner("experiments/scenario"), never: runnerAndAbove,
		why: "a deployment runs any design and any workload",
	},
	{
		from: "experiments/dbrun/runner",
		may:  belowRunner("experiments/scenario"), never: aboveRunner,
		why: "a program that runs one scenario must not link every design and workload",
	},
	{
		from: "experiments/dbrun/oracle",
		may:  belowRunner("experiments/scenario"), never: dbrunAndAbove,
		why: "the oracle sees a storage through its interface, whoever runs it",
	},
	{
		from: "experiments/design/...",
		may:  belowRunner("experiments/scenario", "experiments/design/..."), never: dbrunAndAbove,
		why: "a design runs under any workload and knows the runner only through the contract",
	},
	{
		from: "experiments/workload/...",
		may:  belowRunner("experiments/scenario", "experiments/workload/..."), never: dbrunAndAbove,
		why: "a workload runs on any design and knows the runner only through the contract",
	},
	{
		from: "checkers/...",
		may:  []string{"checkers/...", "model/...", "engine/page", "engine/wal", "engine/invariant", "internal/binomial", "internal/format", "internal/intern"},
		why:  "a checker judges a history by the model alone; engine code that it shared would hide the engine's bugs",
	},
	{
		from: "faults/...",
		may:  []string{"faults/...", "sim/...", "engine/host/...", "internal/..."}, never: oshost,
		why: "a plan acts on the simulated world and may not depend on which engine runs there",
	},
	{
		from: "sim/...",
		may:  []string{"sim/...", "engine/host/...", "engine/invariant"}, never: oshost,
		why: "the world offers the host interface and knows nothing of what runs on it",
	},
	{
		from: "engine/host/...",
		may:  []string{"engine/host/...", "engine/invariant", "engine/errkind", "internal/embedded"}, never: oshost,
		why: "the machine's interface lies below everything that asks it",
	},
	{
		from: "engine/host/oshost/...",
		may:  []string{"engine/host/...", "engine/invariant"},
		why:  "the real machine offers the host interface and knows nothing of what runs on it",
	},
	{
		from: "engine/invariant",
		why:  "every package may break a rule, so reporting one depends on nothing",
	},
	{
		from: "engine/errkind",
		why:  "every package may classify an error, so the kinds depend on nothing",
	},
	{
		from: "engine/page",
		may:  []string{"engine/invariant", "engine/errkind"},
		why:  "a page is bytes: it knows nothing of logs, tasks or machines",
	},
	{
		from: "engine/wal",
		may:  []string{"engine/page", "engine/wal/pglz", "engine/invariant", "engine/errkind"},
		why:  "the log's codec is pure: whoever stores it or replays it lies above",
	},
	{
		from: "engine/wal/pglz",
		why:  "a compressor turns bytes into bytes",
	},
	{
		from: "engine/row",
		may:  []string{"engine/page", "engine/invariant", "engine/errkind"},
		why:  "rows and keys are bytes of a page's items",
	},
	{
		from: "engine/fsm",
		may:  []string{"engine/page"},
		why:  "a free-space map is numbers",
	},
	{
		from: "engine/buffer/lasting",
		may:  []string{"engine/host", "engine/page"},
		why:  "the layout of memory is bytes: it knows no pool",
	},
	{
		from: "engine/buffer",
		may:  below("engine", "engine/buffer/lasting"), never: oshost,
		why: "the pool knows storage by four methods, and nobody who uses pages",
	},
	{
		from: "engine/pager",
		may:  below("engine", "engine/buffer"), never: oshost,
		why: "every access method changes pages through it, so it knows none of them",
	},
	{
		from: "engine/btree",
		may:  below("engine", "engine/buffer", "engine/pager"), never: oshost,
		why: "a tree is a set of entries: what they lead to, and who may see that, lies above",
	},
	{
		from: "engine/heap",
		may:  below("engine", "engine/buffer", "engine/pager"), never: oshost,
		why: "a heap asks for the fate of transactions by an interface of its own",
	},
	{
		from: "engine/txn",
		may:  below("engine", "engine/buffer", "engine/heap"), never: oshost,
		why: "transactions answer heap's questions and know no tables",
	},
	{
		from: "engine/vacuum",
		may:  below("engine", "engine/buffer", "engine/pager", "engine/heap", "engine/fsm"), never: oshost,
		why: "vacuum knows indexes by one method",
	},
	{
		from: "engine/table",
		may: below("engine", "engine/buffer", "engine/pager", "engine/heap", "engine/btree", "engine/fsm", "engine/vacuum",
			"engine/txn", "engine/row"), never: oshost,
		why: "a table joins access methods and transactions; sessions lie above",
	},
	{
		from: "engine/db",
		may:  below("engine/row", "engine/internal/codec", "engine/internal/keepalive"), never: oshost,
		why: "what a client sees may not depend on how it is done",
	},
	{
		from: "engine/sql/...",
		may:  []string{"engine/host", "engine/db", "engine/row", "engine/sql/...", "internal/embedded"},
		why:  "SQL runs on every design, so it knows only the client interface",
	},
	{
		from: "engine/local/...",
		may:  below("internal/embedded", "engine", "engine/buffer", "engine/local/..."), never: oshost,
		why: "a storage does not know what compute keeps on its pages",
	},
	{
		from: "engine/quorum/...",
		may:  below("engine", "engine/objects", "engine/internal/codec", "engine/local/lsnwait", "engine/quorum/..."), never: oshost,
		why: "a storage does not know what compute keeps on its pages",
	},
	{
		from: "engine/lake/...",
		may:  below("engine", "engine/objects", "engine/internal/codec", "engine/local/lsnwait", "engine/quorum/hotlog", "engine/lake/..."), never: oshost,
		why: "a storage does not know what compute keeps on its pages",
	},
	{
		from: "engine/ndb/...",
		may:  below("engine/db", "engine/row", "engine/internal/codec", "engine/quorum/hotlog", "engine/ndb/..."), never: oshost,
		why: "the cluster is a database of its own behind the client protocol, without compute",
	},
	{
		from: "engine/objects",
		may:  below("engine"), never: oshost,
		why: "an object is bytes, whoever puts it there",
	},
	{
		from: "engine/volume",
		may:  below("engine"), never: oshost,
		why: "a volume is a disk at the end of a wire: it knows no files of anybody's",
	},
	{
		from: "engine/volume/lazy",
		may:  below("engine/objects"), never: oshost,
		why: "a lazily loaded volume stores files and knows nothing of the database on it",
	},
	{
		from: "engine/...",
		may:  []string{"engine/...", "internal/embedded"}, never: oshost,
		why: "the engine cannot tell whether its machine is simulated, who injects faults, or who checks",
	},
	{
		from: "internal/...",
		why:  "helpers that every layer may use cannot depend on any layer",
	},
	{
		from: "docs/...",
		why:  "the manual's tests use the product as a reader does, through its commands",
	},
	{
		from: "model/...",
		may:  []string{"model/...", "engine/page"},
		why:  "what is right must not be computed by the code that it judges",
	},
}

// belowRun is what package run may import, and more. Of the engine, that is only the machine and the format of a page.
func belowRun(more ...string) []string {
	return append([]string{
		"sim/...", "faults", "checkers", "checkers/isolation", "engine/host", "engine/errkind", "engine/invariant", "engine/page",
		"internal/...", "experiments/harness/costs", "experiments/harness/narrative", "experiments/harness/pagehistory",
	}, more...)
}

// withRun is what the packages that serve every scenario may import, and more.
func withRun(more ...string) []string {
	return belowRun(append(more, "experiments/harness/setting", "experiments/harness/run", "experiments/harness/userrun")...)
}

// withDriver is what a test of a user's servers may import, and more.
func withDriver(more ...string) []string {
	return withRun(append(more, "experiments/harness/search", "experiments/internal/triage/...")...)
}

// belowRunner is what the parts of a scenario may import, and more.
func belowRunner(more ...string) []string {
	return append([]string{"experiments/internal/...", "internal/...", "checkers/...", "faults/...", "sim/...", "engine/...", "model/..."}, more...)
}

// below is what every part of the engine may import, and more.
func below(more ...string) []string {
	return append([]string{"engine/host/...", "engine/page", "engine/wal", "engine/invariant", "engine/errkind"}, more...)
}

// testMay is what test files of a layer may import besides: an engine test runs
// the engine on the simulated machine. Nothing that ships depends on it.
var testMay = []struct {
	from string
	may  []string
}{
	{"experiments/...", []string{"experiments/..."}},
	{"engine/...", []string{"sim/...", "engine/..."}},
}

// Arrows reports imports that break T1, and packages that no layer holds.
func (t *Tree) Arrows() []string {
	var found []string
	for _, f := range t.Go {
		from := layerOf(f.Dir)
		if from == nil {
			found = append(found, fmt.Sprintf("%s: %s belongs to no layer; move it, or give its layer an arrow in cmd/tornvet/tree/arrows.go", f.Path, f.Dir))
			continue
		}
		for _, spec := range f.AST.Imports {
			imported, err := strconv.Unquote(spec.Path.Value)
			if err != nil {
				continue // the parser took it, so this cannot be
			}
			below, ok := strings.CutPrefix(imported, module+"/")
			if !ok && imported != module {
				continue
			}
			if !from.allows(below) && !(f.Test && !from.testsToo && testAllows(f.Dir, below)) {
				found = append(found, fmt.Sprintf("%s:%d: imports %s, which breaks the arrow from %s to %s: %s",
					f.Path, t.line(spec.Pos()), imported, from.from, from.targets(), from.why))
			}
		}
	}
	return found
}

// layerOf finds the arrow with the longest layer that holds the folder.
func layerOf(dir string) *arrow {
	var best *arrow
	for i := range arrows {
		if covers(arrows[i].from, dir) && (best == nil || len(arrows[i].from) > len(best.from)) {
			best = &arrows[i]
		}
	}
	return best
}

// covers reports whether the pattern holds the folder.
func covers(pattern, dir string) bool {
	root, below := strings.CutSuffix(pattern, "/...")
	return dir == root || below && strings.HasPrefix(dir, root+"/")
}

func coversAny(patterns []string, dir string) bool {
	for _, p := range patterns {
		if covers(p, dir) {
			return true
		}
	}
	return false
}

func (a *arrow) allows(dir string) bool {
	return coversAny(a.may, dir) && !coversAny(a.never, dir)
}

// targets names what the layer may import, for a message.
func (a *arrow) targets() string {
	if len(a.may) == 0 {
		return "nothing"
	}
	text := strings.Join(a.may, ", ")
	if len(a.never) > 0 {
		text += " without " + strings.Join(a.never, ", ")
	}
	return text
}

func testAllows(dir, imported string) bool {
	if imported == "internal/testtier" || imported == "internal/pgtest" {
		return true
	}
	for _, more := range testMay {
		if covers(more.from, dir) && coversAny(more.may, imported) {
			return true
		}
	}
	return false
}
