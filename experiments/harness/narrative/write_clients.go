package narrative

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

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

// causeOf returns the words for the cause of a stop. A generated plan has too many faults to tell causes apart.
func (w *writer) causeOf(f *flow, stop span) string {
	if len(w.Steps) > MaxRerunSteps {
		return ""
	}
	return w.explain(&Statement{}, f.stopping, stop)
}

// groupStops returns the stops of each statement, the longest first. Those with the same causes share one.
func (w *writer) groupStops(f *flow) (groups [][]stop) {
	if f.stops == nil {
		return nil
	}

	var causes []string
	for _, e := range f.stopping.Episodes {
		cause := w.causeOf(f, e.span)
		if !slices.Contains(causes, cause) {
			causes, groups = append(causes, cause), append(groups, nil)
		}
		i := slices.Index(causes, cause)
		groups[i] = append(groups[i], f.stopsIn(e)...)
	}

	slices.SortStableFunc(groups, func(a, b []stop) int { return cmp.Compare(longestStop(b).length(), longestStop(a).length()) })
	return groups
}

func (w *writer) writeStalls() {
	for i, stops := range w.groupStops(&w.commitFlow) {
		s := Statement{Kind: Stall, Numbers: Numbers{}}
		clauses := w.describeStops(&s, &w.commitFlow, stops, "no "+w.noun+" was acknowledged")
		if i == 0 && w.Durable && w.lostNothing {
			clauses = append(clauses, "no acknowledged commit was lost")
		}
		w.highlight(s, clauses...)
	}
}

// describeStops returns clauses about the longest of some stops of a flow, and adds their figures to s.
// The first one reads "Commits stalled for 1s: no write was acknowledged from 1s to 2s".
func (w *writer) describeStops(s *Statement, f *flow, stops []stop, symptom string) (clauses []string) {
	subject, longest := w.subjectOf(f), longestStop(stops)
	length := "for " + format.Duration(longest.length())
	if len(stops) > 1 {
		length = fmt.Sprintf("%d times, for at most %s", len(stops), format.Duration(longest.length()))
	}

	from, to := formatTime(longest.from), formatTime(longest.to)
	if longest.from == 0 {
		from = "the start of the run"
	}
	if !longest.resumed {
		length += ", and did not resume"
		to = "the end of the workload at " + to
	}

	clauses = append(clauses, fmt.Sprintf("%s stalled %s: %s from %s to %s%s", subject, length, symptom, from, to, w.explain(s, f.stopping, longest.span)))
	if longest.mostlyIdle() {
		clauses = append(clauses, fmt.Sprintf("clients waited for the server for only %s of that time", format.Duration(longest.waited)))
	}
	reasons := w.findReasons(f.stopping, longest.span, f.onReplica, slices.Concat(w.Log.waits, w.Log.unpromoted))
	clauses = append(clauses, w.describeReasons(reasons)...)
	if last := stops[len(stops)-1]; longest.resumed && !last.resumed {
		clauses = append(clauses, fmt.Sprintf("the last stall began at %s, and %s did not resume", formatTime(last.from), strings.ToLower(subject)))
	}

	// The first statement of a kind has the totals, by which runs are compared.
	if longest == longestStop(f.stops) {
		stops = f.stops
	}
	s.From, s.To = longest.from, longest.to
	maps.Copy(s.Numbers, Numbers{
		"stalls": int64(len(stops)), "longest_ns": int64(longest.length()), "waited_ns": int64(longest.waited),
		"servers_down": int64(len(reasons.down)), "down_ns": int64(reasons.downFor),
	})
	for _, stop := range stops {
		s.Numbers["total_ns"] += int64(stop.length())
	}
	return clauses
}

// otherEpisode begins a clause about a further slowdown.
const otherEpisode = "they also"

// describeOtherSlowdowns returns a clause for each episode with a cause of its own.
func (w *writer) describeOtherSlowdowns(s *Statement, f *Finding, described span) (clauses []string) {
	var named []int
	for _, e := range slices.Concat(f.episodesWith(described), f.Episodes) {
		if e.Cause == nil || !slices.ContainsFunc(e.Cause.Steps(), func(step int) bool { return !slices.Contains(named, step) }) {
			continue
		}
		if named = union(named, e.Cause.Steps()); e.overlap(described) < described.length() {
			length := "for " + format.Duration(time.Duration(e.size))
			if e.times > 1 {
				length = fmt.Sprintf("%d times, %s in all,", e.times, length)
			}
			clauses = append(clauses, fmt.Sprintf("%s slowed down %s from %s%s", otherEpisode, length, formatTime(e.from), w.explain(s, f, e.span)))
		}
	}
	return clauses
}

// writeSlowdown describes the longest slowdown of the first flow that has one, and names those of the others.
func (w *writer) writeSlowdown() {
	var s Statement
	var clauses []string
	for _, f := range []*flow{&w.commitFlow, &w.replicaFlow, &w.queryFlow} {
		if f.slowdowns == nil {
			continue
		}

		longest := f.longestSlowdown()
		latency := fmt.Sprintf("%s instead of %s", format.Duration(longest.median), format.Duration(f.pace.median))
		share, which := "", "they"
		if longest.slow < longest.answers*2/3 {
			share = fmt.Sprintf("%d%% of ", 100*longest.slow/longest.answers)
			which = share + "them"
		}
		if clauses != nil {
			clauses = append(clauses, fmt.Sprintf("%s took %s %s", share+strings.ToLower(w.subjectOf(f)), latency, describeSpan(longest.span)))
			continue
		}

		s = Statement{Kind: Slowdown, From: longest.from, To: longest.to, Numbers: Numbers{
			"slowdowns": int64(len(f.slowdowns)), "longest_ns": int64(longest.length()), "median_ns": int64(longest.median), "usual_ns": int64(f.pace.median),
		}}
		clauses = append(clauses, fmt.Sprintf("%s slowed down for %s: %s took %s until %s%s",
			w.subjectOf(f), format.Duration(longest.length()), which, latency, formatTime(longest.to), w.explain(&s, f.slowing, longest.span)))
		clauses = append(clauses, w.describeReasons(w.findReasons(f.slowing, longest.span, f.onReplica, w.Log.waits))...)
		clauses = append(clauses, w.describeOtherSlowdowns(&s, f.slowing, longest.span)...)
	}
	if clauses != nil {
		w.highlight(s, clauses...)
	}
}

// writeReadOutage describes the replicas first, because the writer's reads mostly stall together with its commits.
func (w *writer) writeReadOutage() {
	first, second := &w.replicaFlow, &w.queryFlow
	if first.stops == nil && (second.stops != nil || first.failures() == nil) {
		first, second = second, first
	}

	s := Statement{Kind: ReadOutage, Numbers: Numbers{"stalls": 0, "longest_ns": 0, "failed": int64(len(first.failures()) + len(second.failures()))}}
	var clauses []string
	further := map[*flow][][]stop{}
	switch {
	case first.stops != nil:
		groups := w.groupStops(first)
		further[first] = groups[1:]
		clauses = w.describeStops(&s, first, groups[0], "none was answered")
		if first.failures() != nil {
			clauses = append(clauses, w.countFailures(first)+" in all"+withError(first.failure))
		}
	case first.failures() != nil:
		clauses = []string{w.countFailures(first) + " " + w.locate(&s, first.failing, first.failures()) + withError(first.failure)}
	default:
		return
	}

	// A stall of the other reads is only a detail if it has the time and the cause of the described one.
	for _, stops := range w.groupStops(second) {
		longest, described := longestStop(stops), span{s.From, s.To}
		s.Numbers["longest_ns"] = max(s.Numbers["longest_ns"], int64(longest.length()))
		isSimultaneous := longest.overlap(described) >= longest.length()*3/4
		if isSimultaneous && w.causeOf(second, longest.span) == w.causeOf(first, described) {
			clauses = append(clauses, fmt.Sprintf("%s stalled for %s", strings.ToLower(w.subjectOf(second)), format.Duration(longest.length())))
		} else {
			further[second] = append(further[second], stops)
		}
	}

	var failures []string // of the other reads, which go into their own statement if they have one
	if second.failures() != nil {
		failures = []string{w.countFailures(second) + " " + describeSpan(hull(second.failures())) + withError(second.failure)}
	}
	if further[second] == nil {
		clauses = append(clauses, failures...)
	}
	w.highlight(s, clauses...)

	for _, f := range []*flow{first, second} {
		for i, stops := range further[f] {
			s := Statement{Kind: ReadOutage, Numbers: Numbers{}}
			clauses := w.describeStops(&s, f, stops, "none was answered")
			if f == second && i == 0 {
				clauses = append(clauses, failures...)
			}
			w.highlight(s, clauses...)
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
func withError(reason string) string {
	if reason == "" {
		return ""
	}
	return nextLine + "a typical error: " + reason
}

func (w *writer) writeRefusedWrites() {
	r := w.refused
	if r == nil {
		return
	}

	n := len(r.spans)
	s := Statement{Kind: RefusedWrites, Numbers: Numbers{"refused": int64(n)}}
	text := fmt.Sprintf("%s of %s %s refused by %s %s", format.Plural(n, w.noun), format.Plural(r.clients, "client"),
		wasOrWere(n), format.List(r.servers), w.locate(&s, r.Finding, r.spans))
	w.highlight(s, text+withError(r.reason))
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
	s := Statement{Kind: StaleReads, Ops: []int64{r.example.write.ID, r.example.read.ID}, Numbers: Numbers{
		"replica_reads": int64(r.reads), "stale": int64(n), "oldest_ns": int64(r.oldest), "missed_own_write": int64(r.ownWrites),
	}}
	clauses := []string{fmt.Sprintf("%s of %s %s stale, by up to %s, %s",
		format.Count(n), format.Plural(r.reads, "replica read"), wasOrWere(n), format.Duration(r.oldest), w.locate(&s, r.lagging, r.spans))}
	clauses = append(clauses, w.unsaid(describeWaits(r.waits))...)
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
	clauses := []string{fmt.Sprintf("The slowest %s took %s, starting at %s%s", subject, format.Duration(took.length()), formatTime(took.from), w.during(&s, took))}
	clauses = append(clauses, w.unsaid(describeWaits(w.slowest.waits))...)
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
		clauses = append(clauses, "the design allows this with these settings")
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

// describeRecoveries returns "a recovery at 1s" with the faults, and adds those and the times to s.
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
	cause := w.explain(s, l.finding, l.finding.spans...)
	return text + " " + describeSpan(found) + strings.Replace(cause, ", during ", ", after ", 1)
}
