package narrative

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"tornpage/checkers"
	"tornpage/internal/format"
)

// subjectOf returns what a sentence calls the operations of a flow.
func (w *writer) subjectOf(f *flow) string {
	hasReplica := slices.ContainsFunc(w.History.Boots, func(b checkers.Boot) bool { return b.Follower })
	switch {
	case f == &w.commitFlow && w.noun == anyOperation:
		return "Clients"
	case f == &w.commitFlow:
		return "Commits"
	case f.onReplica:
		return "Replica reads"
	case w.FirstWriter != "" && hasReplica:
		return "Reads on the writer"
	}
	return "Reads"
}

// groupByCause returns the occurrences of a finding for each statement about it. The longest come first, in each group and among the groups.
// Where no cause is known, occurrences that met the same faults belong together. A generated plan has too many faults to tell them apart.
func (w *writer) groupByCause(f *Finding) (groups [][]span) {
	var keys []string
	for _, s := range slices.SortedStableFunc(slices.Values(f.spans), func(a, b span) int { return cmp.Compare(b.length(), a.length()) }) {
		key := w.explain(&Statement{}, f, s)
		if f.causeOf(s) == nil && len(w.Steps) <= MaxRerunSteps {
			key += fmt.Sprint(w.activeIn(f.episodesWith(s)[0].span))
		}
		if !slices.Contains(keys, key) {
			keys, groups = append(keys, key), append(groups, nil)
		}
		i := slices.Index(keys, key)
		groups[i] = append(groups[i], s)
	}
	return groups
}

// stallsOf returns the complete statements about the stalls of a flow, the longest first.
// One reads "Commits stalled for 1s: no write was acknowledged from 1s to 2s".
func (w *writer) stallsOf(f *flow, kind Kind, symptom string) (all []Statement) {
	if f.stops == nil {
		return nil
	}

	for i, group := range w.groupByCause(f.stopping) {
		stops := slices.DeleteFunc(slices.Clone(f.stops), func(s stop) bool { return !slices.Contains(group, s.span) })
		longest := slices.MaxFunc(stops, func(a, b stop) int { return cmp.Compare(a.waited, b.waited) })
		s := Statement{Kind: kind, From: longest.from, To: longest.to, Numbers: Numbers{"longest_ns": int64(longest.waited)}}

		length := "for " + format.Duration(longest.waited)
		if len(stops) > 1 {
			length = fmt.Sprintf("%d times, for at most %s", len(stops), format.Duration(longest.waited))
		}
		if !longest.resumed {
			length += ", and did not resume"
		}
		interval := fmt.Sprintf("from %s to %s", formatTime(s.From), formatTime(s.To))
		if idle := longest.length() - longest.waited; idle > 0 {
			interval += fmt.Sprintf(" (no request was outstanding for %s of that)", format.Duration(idle))
		}

		clauses := []string{fmt.Sprintf("%s stalled %s: %s %s%s", w.subjectOf(f), length, symptom, interval, w.explain(&s, f.stopping, longest.span))}
		clauses = append(clauses, w.describeWaits(f, longest.span, kind == Stall, f.stopping.causeOf(longest.span))...)
		if last := stops[len(stops)-1]; longest.resumed && !last.resumed {
			clauses = append(clauses, fmt.Sprintf("after the stall from %s, they did not resume", formatTime(last.from)))
		}

		// The first statement has the totals, by which runs are compared.
		if i == 0 {
			stops = f.stops
		}
		for _, stop := range stops {
			s.Numbers["stalls"]++
			s.Numbers["total_ns"] += int64(stop.waited)
			s.Numbers["longest_ns"] = max(s.Numbers["longest_ns"], int64(stop.waited))
		}
		if servers := w.serversOf(f, longest.span); servers != nil {
			s.Server = servers[len(servers)-1]
		}
		all = append(all, w.complete(s, clauses...))
	}
	return all
}

func (w *writer) writeCommitStalls() {
	for i, s := range w.stallsOf(&w.commitFlow, Stall, "no "+w.noun+" was acknowledged") {
		if i == 0 && w.KeptAllCommits() {
			s.Text += nextLine + "no acknowledged commit was lost"
		}
		w.highlight(s, s.Text)
	}
}

func (w *writer) writeReadOutages() {
	const symptom = "none succeeded"
	all := slices.Concat(w.stallsOf(&w.replicaFlow, ReadOutage, symptom), w.stallsOf(&w.queryFlow, ReadOutage, symptom))
	slices.SortStableFunc(all, func(a, b Statement) int { return cmp.Compare(b.Numbers["longest_ns"], a.Numbers["longest_ns"]) })

	for _, f := range []*flow{&w.replicaFlow, &w.queryFlow} {
		if f.failures() != nil {
			s := Statement{Kind: ReadOutage, Numbers: Numbers{"stalls": 0, "longest_ns": 0}}
			s.Text = w.countFailures(f) + " " + w.locate(&s, f.failing, f.failures()) + w.withError(f.failure)
			all = append(all, s)
			all[0].Numbers["failed"] += int64(len(f.failures()))
		}
	}
	for _, s := range all {
		w.highlight(s, s.Text)
	}
}

// writeSlowdowns describes the longest slowdown with each cause. Those of reads are left out while commits were slow too.
func (w *writer) writeSlowdowns() {
	for _, f := range []*flow{&w.commitFlow, &w.replicaFlow, &w.queryFlow} {
		if f.slowdowns == nil {
			continue
		}

		for _, group := range w.groupByCause(f.slowing) {
			longest := f.slowdowns[slices.Index(f.slowing.spans, group[0])]
			if f == &w.queryFlow && overlapOf(w.commitFlow.slowing.spans, longest.span) > longest.length()/2 {
				continue
			}

			s := Statement{Kind: Slowdown, From: longest.from, To: longest.to, Numbers: Numbers{
				"slowdowns": int64(len(group)), "longest_ns": int64(longest.length()), "median_ns": int64(longest.median), "usual_ns": int64(f.pace.median),
			}}
			which := "they"
			if longest.slow < longest.answers*2/3 {
				which = fmt.Sprintf("%d%% of them", 100*longest.slow/longest.answers)
			}
			text := fmt.Sprintf("%s slowed down for %s: %s took %s instead of %s until %s%s", w.subjectOf(f), format.Duration(longest.length()),
				which, format.Duration(longest.median), format.Duration(f.pace.median), formatTime(longest.to), w.explain(&s, f.slowing, longest.span))
			w.highlight(s, append([]string{text}, w.describeWaits(f, longest.span, f == &w.commitFlow, f.slowing.causeOf(longest.span))...)...)
		}
	}
}

// countFailures returns "3 replica reads failed".
func (w *writer) countFailures(f *flow) string {
	subject := strings.ToLower(w.subjectOf(f))
	if len(f.failures()) == 1 {
		subject = strings.Replace(subject, "reads", "read", 1)
	}
	return fmt.Sprintf("%s %s failed", format.Count(len(f.failures())), subject)
}

// withError returns a detail that quotes a server's error, if there is one.
func (w *writer) withError(reason string) string {
	if reason == "" {
		return ""
	}
	return nextLine + "one of the errors: " + w.Reason(reason)
}

func (w *writer) writeRefusedWrites() {
	r := w.refused
	if r == nil {
		return
	}

	n := len(r.spans)
	s := Statement{Kind: RefusedWrites, Server: r.servers[0], Numbers: Numbers{"refused": int64(n)}}
	text := fmt.Sprintf("%s of %s %s refused by %s %s", format.Plural(n, w.noun), format.Plural(r.clients, "client"),
		wasOrWere(n), format.List(r.servers), w.locate(&s, r.Finding, r.spans))
	w.highlight(s, text+w.withError(r.reason))
}

func (w *writer) writeUnknownWrites() {
	u := w.unknown
	if u == nil {
		return
	}

	n, verb := len(u.spans), "ended with an unknown outcome"
	if u.timedOut == n {
		verb = "timed out"
	}
	s := Statement{Kind: UnknownWrites, Ops: u.example, Numbers: Numbers{
		"unknown": int64(n), "committed": int64(u.committed), "no_effect": int64(u.absent), "undetermined": int64(n - u.committed - u.absent),
	}}
	text := fmt.Sprintf("%s %s %s", format.Plural(n, w.noun), verb, w.locate(&s, u.Finding, u.spans))
	w.highlight(s, text, w.describeOutcomes(n, u.committed, u.absent))
}

// describeOutcomes returns a clause such as "3 of them had committed and 1 had no effect".
func (w *writer) describeOutcomes(all, committed, absent int) string {
	visible := "had committed"
	if !w.Passed { // a broken database can show a write that did not commit
		visible = "became visible"
	}

	var parts []string
	add := func(n int, predicate string) {
		switch {
		case n == 0:
		case all == 1:
			parts = append(parts, "it "+predicate)
		case parts == nil:
			parts = append(parts, format.Count(n)+" of them "+predicate)
		default:
			parts = append(parts, format.Count(n)+" "+predicate)
		}
	}
	add(committed, visible)
	add(absent, "had no effect")
	add(all-committed-absent, "may or may not have committed")
	return format.List(parts)
}

func (w *writer) writeStaleReads() {
	r := w.stale
	if r == nil {
		return
	}

	n := len(r.spans)
	s := Statement{Kind: StaleReads, Server: r.example.read.Host, Ops: []int64{r.example.write.ID, r.example.read.ID}, Numbers: Numbers{
		"replica_reads": int64(r.reads), "stale": int64(n), "oldest_ns": int64(r.oldest), "missed_own_write": int64(r.ownWrites),
	}}
	clauses := []string{fmt.Sprintf("%s of %s %s stale, by up to %s, %s",
		format.Count(n), format.Plural(r.reads, "replica read"), wasOrWere(n), format.Duration(r.oldest), w.locate(&s, r.lagging, r.spans))}
	if r.ownWrites > 0 {
		clauses = append(clauses, format.Count(r.ownWrites)+" missed a write of the same client")
	}
	w.highlight(s, clauses...)
}

func (w *writer) writeSlowestCommit() {
	if w.slowest == nil {
		return
	}
	took, median := w.duration(w.slowest.op), w.slowest.median
	subject := "commit"
	if w.noun == anyOperation {
		subject = "successful operation"
	}

	s := Statement{Kind: SlowestCommit, From: took.from, To: took.to, Ops: []int64{w.slowest.op.ID}}
	s.Numbers = Numbers{"commits": int64(len(w.commits)), "slowest_ns": int64(took.length()), "median_ns": int64(median)}
	clauses := []string{fmt.Sprintf("The slowest %s took %s, starting at %s", subject, format.Duration(took.length()), formatTime(took.from))}
	if len(w.commits) > 1 {
		clauses = append(clauses, fmt.Sprintf("the median of %s was %s", format.Plural(len(w.commits), "acknowledged "+w.noun), format.Duration(median)))
	}
	w.add(s, clauses...)
}

func (w *writer) writeAnomalies() {
	a := w.anomalies
	if a == nil {
		return
	}

	s := Statement{Kind: Anomalies, From: a.from, To: w.cutAt, Numbers: Numbers{}}
	var clauses []string
	add := func(name string, n int, layout, noun string) {
		if n > 0 {
			s.Numbers[name] = int64(n)
			clauses = append(clauses, fmt.Sprintf(layout, format.Plural(n, noun)))
		}
	}

	add("long_forks", a.longForks, "%s on the writer saw two commits in the opposite order to a read on the standby (a long fork)", "read")
	add("missed_own_write", a.missedOwnWrites, "%s missed the client's own write despite remote_apply", "read")
	add("rewound_reads", a.rewoundReads, "a restarted standby answered %s from an older state than it had shown before", "read")
	add("lost_recovered", a.lost.Recovered, "a failover lost %s that a restarted writer had shown without waiting for the standby", "commit")
	add("lost_cancelled", a.lost.Cancelled, "a failover lost %s whose wait for the standby was cancelled", "commit")
	add("lost_unsynced", a.lost.Unsynced, "a failover lost %s that the standby had written but not synced (remote_write)", "commit")
	if silent := a.lost.Cancelled + a.lost.Unsynced - a.acknowledged; silent > 0 {
		clauses = append(clauses, fmt.Sprintf("%d of those changed no row, or no client learned of the commit", silent))
	}

	clauses[0] = "As in PostgreSQL, " + clauses[0]
	w.highlight(s, clauses...)
}

func (w *writer) writeLostCommits() {
	l := w.lost
	if l == nil {
		return
	}

	s := Statement{Kind: LostCommits, From: w.cutAt, To: w.cutAt, Numbers: Numbers{
		"before_final_power_cut": int64(l.reported.planned.Commits()), "by_final_power_cut": int64(l.reported.final.Commits()),
	}}
	for _, r := range l.reported.planned {
		s.Numbers["epochs"] += int64(r.Epochs)
		s.Numbers["span_ns"] += int64(r.Span)
	}

	noun := "asynchronous commit"
	if slices.ContainsFunc(w.Rollbacks, func(r checkers.Rollback) bool { return r.Epochs > 0 || r.Standby != checkers.StandbyLoss{} }) {
		noun = "acknowledged commit"
	}
	clauses := w.describeLosses(l.reported, noun, &s)

	if n := l.unreported.planned.Commits() + l.unreported.final.Commits(); n > 0 {
		s.Numbers["beyond_recovered_wal"] = int64(n)
		clauses = append(clauses, w.describeLosses(l.unreported, "acknowledged commit", &s)...)
	} else if w.Passed {
		text := "the design allows this"
		if l.allowed != nil && l.allowed.Episodes[0].Cause != nil && l.allowed.Episodes[0].Cause.HasFactors() {
			text += " with " + describeFactors(l.allowed.Episodes[0].Cause.Settings)
		}
		clauses = append(clauses, text)
	}
	w.highlight(s, clauses...)
}

// describeLosses returns a clause for the losses before the final power cut, and one for those in it.
func (w *writer) describeLosses(l losses, noun string, s *Statement) (clauses []string) {
	if l.planned != nil {
		clauses = append(clauses, describeLoss(l.planned, noun)+" in "+w.describeRecoveries(l, s))
	}
	if l.final != nil {
		clauses = append(clauses, describeLoss(l.final, noun)+" in the final power cut")
	}
	return clauses
}

// describeLoss returns "3 acknowledged commits (2 epochs, spanning 20ms) were lost".
func describeLoss(rs checkers.Rollbacks, noun string) string {
	epochs := 0
	for _, r := range rs {
		epochs += r.Epochs
	}

	var details []string
	if epochs > 0 {
		details = append(details, format.Plural(epochs, "epoch"))
	}
	if len(rs) == 1 && rs[0].Span > 0 {
		details = append(details, "spanning "+format.Duration(rs[0].Span))
	}

	text := format.Plural(rs.Commits(), noun)
	if details != nil {
		text += " (" + strings.Join(details, ", ") + ")"
	}
	return text + " " + wasOrWere(rs.Commits()) + " lost"
}

// describeRecoveries returns "a recovery at 1s" with its causes, and adds those and the times to s.
func (w *writer) describeRecoveries(l losses, s *Statement) string {
	events, failovers := map[int64]bool{}, true
	for _, r := range l.planned {
		events[r.Event], failovers = true, failovers && r.Failover
	}

	text := "a recovery"
	switch {
	case len(events) > 1 && failovers:
		text = fmt.Sprintf("%d failovers", len(events))
	case len(events) > 1:
		text = fmt.Sprintf("%d recoveries", len(events))
	case failovers:
		text = "a failover"
	}
	if timeUnknown := l.finding == nil; timeUnknown {
		s.From, s.To = 0, w.End.At
		return text
	}

	found := ends(l.finding.spans)
	s.From, s.To = found.from, found.to
	return text + " " + describeSpan(found) + w.explain(s, l.finding, l.finding.spans...)
}
