package history

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"tornpage/checkers"
	"tornpage/checkers/isolation"
	"tornpage/internal/suggest"
)

// level is what a name for --level means.
type level struct {
	isolation.Options
	fixedOrder bool // the name implies the order
	// elle is the name of Elle's level, if Elle means something else by this name.
	elle string
	// bounded says that the level is not checked itself. It lies between PL-2 and Options.
	bounded bool
	forbids []string // of a bounded level: the anomalies that it is known to forbid besides those of PL-2
}

var levels = func() map[string]level {
	pl1, pl2 := isolation.Options{Adya: isolation.PL1}, isolation.Options{Adya: isolation.PL2}
	snapshot, serializable := isolation.Options{Level: isolation.RepeatableRead}, isolation.Options{Level: isolation.Serializable}
	ordered := func(opt isolation.Options, order isolation.Order) isolation.Options {
		opt.Order = order
		return opt
	}
	all := map[string]level{
		"read-committed":     {Options: isolation.Options{Level: isolation.ReadCommitted, Order: isolation.Sessions}, elle: "pl-2"},
		"repeatable-read":    {Options: ordered(snapshot, isolation.Sessions), elle: "pl-2.99"},
		"snapshot-isolation": {Options: ordered(snapshot, isolation.Sessions), elle: "pl-si"},
		"serializable":       {Options: ordered(serializable, isolation.Sessions), elle: "pl-3"},

		"read-uncommitted": {Options: pl1}, "pl-1": {Options: pl1}, "pl-2": {Options: pl2}, "pl-si": {Options: snapshot},
		"pl-2.99": {Options: serializable}, // it differs from PL-3 only on predicates
		"pl-3":    {Options: serializable}, "conflict-serializable": {Options: serializable},

		"strict-serializable": {Options: ordered(serializable, isolation.RealTime), fixedOrder: true},
		"pl-ss":               {Options: ordered(serializable, isolation.RealTime), fixedOrder: true},
	}
	for name, opt := range map[string]isolation.Options{
		"read-uncommitted": pl1, "pl-1": pl1, "read-committed": pl2, "pl-2": pl2, "snapshot-isolation": snapshot, "serializable": serializable,
	} {
		all["strong-session-"+name] = level{Options: ordered(opt, isolation.Sessions), fixedOrder: true}
		all["strong-"+name] = level{Options: ordered(opt, isolation.RealTime), fixedOrder: true}
	}
	const single, lost, internal = "G-single", "lost update", "internal inconsistency"
	for name, forbids := range map[string][]string{
		"monotonic-atomic-view": nil, "monotonic-snapshot-read": nil, "monotonic-view": nil, "cursor-stability": {lost},
		"consistent-view": {single, lost}, "forward-consistent-view": {single, lost},
		"read-atomic": {internal}, "causal-cerone": {internal}, "prefix": {internal},
		"rola": {internal, lost}, "parallel-snapshot-isolation": {internal, lost},
	} {
		all[name] = level{Options: snapshot, bounded: true, forbids: forbids}
	}
	all["update-serializable"] = level{Options: serializable, bounded: true, forbids: []string{single, lost}}
	return all
}()

var orders = map[string]isolation.Order{"none": isolation.Free, "session": isolation.Sessions, "realtime": isolation.RealTime}

// ParseOptions returns the Options for the values of --level and --order. Either may be "".
func ParseOptions(levelName, orderName string) (Options, error) {
	name := strings.NewReplacer(" ", "-", "_", "-", ":", "").Replace(strings.ToLower(levelName))
	l, knownLevel := levels[cmp.Or(name, "serializable")]
	order, knownOrder := orders[strings.ReplaceAll(strings.ToLower(orderName), "-", "")]
	switch {
	case !knownLevel:
		return Options{}, suggest.Unknown("level", levelName, slices.Sorted(maps.Keys(levels)))
	case orderName == "":
		order = l.Order
	case !knownOrder:
		return Options{}, suggest.Unknown("order", orderName, slices.Sorted(maps.Keys(orders)))
	case l.fixedOrder && order != l.Order:
		return Options{}, fmt.Errorf("--level %s implies --order %s", name, map[isolation.Order]string{isolation.Sessions: "session", isolation.RealTime: "realtime"}[l.Order])
	}
	return Options{Level: levels[name].Level, Order: order, levelName: name, explicitOrder: orderName != ""}, nil
}

func (f *file) checkTransactions(opt Options) {
	asked := levels[opt.levelName]
	var names []string
	for i := range f.transactions.Txns {
		t := &f.transactions.Txns[i]
		if t.Level = cmp.Or(opt.Level, t.Level, isolation.Serializable); !slices.Contains(names, t.Level.String()) {
			names = append(names, t.Level.String())
		}
	}
	f.Property = cmp.Or(opt.levelName, strings.Join(names, ", "), "isolation")
	if !asked.fixedOrder {
		f.Property += map[isolation.Order]string{isolation.Sessions: " in session order", isolation.RealTime: " in real-time order"}[opt.Order]
	}
	if f.anonymous && opt.Order == isolation.Sessions {
		f.warn("the events name no process, so each transaction is a session of its own")
	}
	f.Verdict, f.Dependencies = isolation.Explain(f.transactions, isolation.Options{Order: opt.Order, Adya: asked.Adya, LevelName: opt.levelName})
	if asked.bounded && f.Verdict.Result == checkers.Broken {
		f.checkLowerBound(opt)
	}
	f.Verdict.Details = slices.DeleteFunc(f.Verdict.Details, transactionText.MatchString) // Counterexample has them
	if f.names != nil || opt.levelName != "" {
		f.compareWithElle(cmp.Or(opt.levelName, opt.Level.String()), opt)
	}
}

// checkLowerBound decides a level that is not checked itself, after a stronger one failed.
func (f *file) checkLowerBound(opt Options) {
	if slices.Contains(levels[opt.levelName].forbids, f.Verdict.Evidence.Anomaly) {
		return
	}
	anomaly, _, _ := strings.Cut(f.Verdict.What, " at "+opt.levelName) // only for the message
	f.Verdict, f.Dependencies = isolation.Explain(f.transactions, isolation.Options{Order: opt.Order, Adya: isolation.PL2, LevelName: opt.levelName})
	if f.Verdict.Green() {
		stronger := map[isolation.Level]string{isolation.RepeatableRead: "pl-si", isolation.Serializable: "pl-3"}[opt.Level]
		f.Verdict.Result = checkers.Undecided
		f.Verdict.What = fmt.Sprintf("%s is decided only through the levels around it: the weaker pl-2 holds, but the stronger %s fails with %s", opt.levelName, stronger, anomaly)
	}
}

// compareWithElle warns if Elle means another level by the same name, and if the
// verdict depends on that or the two differ in more than the order of sessions.
func (f *file) compareWithElle(name string, opt Options) {
	if name == "none" { // no level was asked for
		name = "serializable"
	}
	ours := levels[name]
	elle := levels[ours.elle]
	if ours.elle == "" || f.Verdict.Result == checkers.Undecided {
		return
	}
	if ours.Level != elle.Level {
		f.warn("%s is PostgreSQL's level here; for Elle's level of that name, use --level %s", name, ours.elle)
	} else if !f.Verdict.Green() && opt.Order == isolation.Sessions && !opt.explicitOrder && isolation.Check(f.transactions, elle.Options).Green() {
		f.warn("%s includes the order of each session here; Elle's level of that name does not, and holds: use --order none or --level %s", name, ours.elle)
	}
}
