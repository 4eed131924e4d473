package tree

import (
	"strings"
)

// An arrow says what the packages of one layer may import of the module.
// Layers and imports are paths below the module; "x/..." is x and all below it.
type arrow struct {
	from  string
	may   []string
	never []string // taken out of may again
	why   string
}

// oshost is named often: what knows the real machine cannot be simulated.
var oshost = []string{"engine/host/oshost/..."}

// arrows narrows the floors for the packages that it names, which are mostly the engine's.
// The longest layer that fits a package decides; no arrow of an outer layer applies besides.
var arrows = []arrow{
	{
		from: ".",
		why:  "the root package is only a guide to the others",
	},
	{
		from: "internal/...",
		may:  []string{"internal/..."},
		why:  "utilities and the crash tests of ordinary programs need neither the engine nor the simulator",
	},
	{
		from: "experiments/crashtest",
		may:  []string{"internal/..."},
		why:  "a crash test of ordinary code should not have to compile the engine or the simulator",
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
		may:  []string{"sim/...", "engine/host/...", "engine/invariant", "internal/clockshift"}, never: oshost,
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
		from: "engine/policy",
		may:  []string{"engine/host", "engine/wal"},
		why:  "a policy is a pure decision",
	},
	{
		from: "engine/quorum/...",
		may:  below("engine", "engine/objects", "engine/internal/codec", "engine/local/lsnwait", "engine/policy", "engine/quorum/..."), never: oshost,
		why: "a storage does not know what compute keeps on its pages",
	},
	{
		from: "engine/lake/...",
		may:  below("engine", "engine/objects", "engine/internal/codec", "engine/local/lsnwait", "engine/policy", "engine/quorum/hotlog", "engine/lake/..."), never: oshost,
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
		may:  below("engine", "engine/objects"), never: oshost,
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
		from: "docs/...",
		may:  []string{"internal/reseed"},
		why:  "the manual's tests use the product as a reader does, through its commands",
	},
	{
		from: "model/...",
		may:  []string{"model/...", "engine/page"},
		why:  "what is right must not be computed by the code that it judges",
	},
}

// below is what every part of the engine may import, and more.
func below(more ...string) []string {
	return append([]string{"engine/host/...", "engine/page", "engine/wal", "engine/invariant", "engine/errkind"}, more...)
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
