package run

import (
	"slices"
	"strings"

	"tornpage/checkers"
)

// CheckClass says what the failure of a check means for the users of a database.
type CheckClass uint8

// The classes. A check that has no row in the table has none.
const (
	Data         CheckClass = iota + 1 // a client got a wrong answer, or an acknowledged commit was lost
	Availability                       // the database gives errors or no answer
	DesignRule                         // a rule of the storage design was broken, which no client need have noticed
)

// CheckTraits are what verdicts and reports need to know about a check.
type CheckTraits uint16

// The traits.
const (
	ShowsLoss     CheckTraits = 1 << iota // if it does not hold, no guarantee of durability does
	Keyed                                 // it judges keys and values, of which porcupine can draw a picture
	Stalls                                // it fails when something does not work again, whatever the cause
	ExcusesLosses                         // it accepts the loss of commits that the design does not promise to keep
	remarks                               // its message when it holds is a remark, unless its evidence has an exception
	provesDurable                         // it looks for every acknowledged commit
	needsAudit                            // it can hold only if the final audit has finished
	hasSQL                                // its details are the SQL statements that led to the failure
)

// CheckInfo is a row of the table of checks. Rule and Violation are as in Check,
// and empty if the design or the contract that has the check describes it.
type CheckInfo struct {
	Name            string
	Class           CheckClass
	Traits          CheckTraits
	Rule, Violation string
}

// Is reports whether the check has a trait.
func (c CheckInfo) Is(trait CheckTraits) bool { return c.Traits&trait != 0 }

// LookUpCheck returns the row of a check, or a zero one for a user's own check.
func LookUpCheck(name string) CheckInfo {
	if i := slices.IndexFunc(allChecks, func(c CheckInfo) bool { return c.Name == name }); i >= 0 {
		return allChecks[i]
	}
	return CheckInfo{}
}

// CheckNames lists the common checks, and those that the scenario describes.
func (s Scenario) CheckNames() (names []string) {
	for _, c := range allChecks {
		names = append(names, c.Name)
	}
	for _, c := range slices.Concat(s.Checks, s.OtherChecks) {
		names = append(names, c.Name)
	}
	return names
}

// Exception returns what a check excused in order to hold, or "". Whatever shows the check as passed must show this too.
func Exception(v checkers.Verdict) string {
	isRemark := LookUpCheck(v.Check).Is(remarks) && !v.Evidence.HasException
	if !v.Green() || v.Vacuous() || isRemark {
		return ""
	}
	return v.What
}

// Exceptions returns a line for each exception, with the checks that made it.
func Exceptions(verdicts []checkers.Verdict) (lines []string) {
	var texts []string
	checks := map[string][]string{} // by text
	for _, v := range verdicts {
		text := Exception(v)
		if text != "" && checks[text] == nil {
			texts = append(texts, text)
		}
		checks[text] = append(checks[text], v.Check)
	}

	for _, text := range texts {
		lines = append(lines, strings.Join(checks[text], ", ")+": "+text)
	}
	return lines
}

// rankOf orders failed checks. Those that are not ranked come last, and keep their order.
func rankOf(name string) int {
	if i := slices.IndexFunc(rankedChecks, func(c CheckInfo) bool { return c.Name == name }); i >= 0 {
		return i
	}
	return len(rankedChecks)
}

var allChecks = slices.Concat(rankedChecks, otherChecks, designChecks(
	"checkpoints", "quorums", "segments", "copies", "backup", "restored pages", "promotion", "wal-held", "zones",
	"elections", "log-matching", "wal-copies", "cluster-map", "branches", "retention", "chains",
	"partition", "epochs", "replicas", "failover", "volume", "chunk-map", "revoked", "store",
))

func designChecks(names ...string) (rows []CheckInfo) {
	for _, name := range names {
		rows = append(rows, CheckInfo{Name: name, Class: DesignRule})
	}
	return rows
}

// rankedChecks are in order from what goes wrong first to what only shows it: a torn
// page may lose a commit, and a lost commit breaks the order of reads.
var rankedChecks = []CheckInfo{
	{"panic", Availability, 0, "no process panics or fails an assertion", "A process panicked."},
	{"assertion", Data, 0, "", ""},
	{"pages", DesignRule, ShowsLoss | needsAudit, "storage returns every page as it was written", "Storage returned a page that differs from what was written."},
	{"durable", Data, ShowsLoss | provesDurable | needsAudit | Keyed | ExcusesLosses, "acknowledged commits survive crashes", "An acknowledged write was lost."},
	{"watermarks", DesignRule, 0, "LSNs keep their required order, and the durable LSN never decreases", "An LSN ordering rule was violated."},
	{"integrity", DesignRule, needsAudit, "tables and their indexes are consistent", "A table or index is corrupt."},
	{"dirty", Data, Keyed, "reads return only committed values", "A client read an aborted or unwritten value."},
	{"ledger", Data, ShowsLoss | provesDurable | needsAudit | ExcusesLosses, "account balances match the journal", "Account balances do not match the journal."},
	{"contents", Data, ShowsLoss | needsAudit | ExcusesLosses, "tables contain the effects of exactly the committed transactions", "Table contents differ from the committed transactions."},
	{"consistency", Data, ShowsLoss | hasSQL | needsAudit | ExcusesLosses, "the workload's consistency conditions hold", "A consistency condition of the workload is violated."},
	{InvariantCheck, Data, hasSQL | needsAudit, "the application's invariant holds after the final recovery", "The application's invariant is violated."},
	{"results", Data, ShowsLoss | hasSQL | ExcusesLosses | remarks, "every SQL statement returns what PostgreSQL could have returned", "A SQL statement or commit contradicts the reference model."},
	{"constraints", Data, hasSQL | needsAudit, "rows satisfy their constraints, and indexes find the rows of their tables", "An audit found a violated constraint or an incomplete index."},
	{"views", Data, Keyed | ExcusesLosses, "every read view is a consistent snapshot", "A read returned a state that the database never had."},
	{"read-your-writes", Data, Keyed | ExcusesLosses, "a replica shows each session its own commits", "A client did not see its own write on a replica."},
	{"monotonic-replicas", Data, Keyed | ExcusesLosses, "a client's reads on replicas never go back in time", "A client read an older value on a replica than it had read before."},
	{"isolation", Data, ExcusesLosses, "transactions respect their isolation level", "Transactions show an anomaly that their isolation level forbids."},
	{"linear", Data, Keyed | ExcusesLosses, "reads and writes are linearizable", "The history is not linearizable: no order of the operations explains the results."},
	{"prefix", Data, needsAudit, "a restart loses only the most recent writes", "Recovery lost more than the most recent writes, or returned a value that was lost or never written."},
	{"log", Data, 0, "", ""},
	{"queue", Data, 0, "", ""},
	{"feed", Data, 0, "", ""},
	{"model", Data, 0, "", ""},
	{"custom", Data, 0, "", ""},
	{"events", Availability, 0, "the run finishes within its event limit", "The run exceeded its event limit."},
	{"service", Availability, 0, "the database keeps serving during tolerated faults", "The database did not respond in time, although enough nodes were healthy."},
	{"progress", Availability, Stalls | remarks, "clients can commit again after faults stop", "The database did not recover after the faults stopped."},
	{"uptime", Availability, Stalls, "", ""},
}

var otherChecks = []CheckInfo{
	{"synced", DesignRule, ShowsLoss, "acknowledged commits are synced on a write quorum", "A commit was acknowledged before enough disks had synced it."},
	{"catch-up", Availability, 0, "replicas catch up once faults end", "A replica did not catch up."},
	{"quiet", Availability, 0, "repairs end once faults end", "Storage kept repairing itself without any fault."},
	{"leaks", Availability, 0, "servers release their locks, snapshots and pins once clients have left", "A server never released a lock, a snapshot or a pin."},
	{"exits", Availability, 0, "servers exit only with errors that a fault explains", "A server exited with an unexpected error."},
	{"needs", DesignRule, 0, "vacuum keeps exactly the row versions that replicas need", "Vacuum did not follow the replicas' feedback."},
	{"crash-safe", DesignRule, 0, "recovery would succeed after a crash at any disk write", "A disk write broke a rule that recovery depends on."},
	{"rows", DesignRule, 0, "no WAL record or hint bit takes a row from a snapshot that may see it", "A WAL record or a hint bit broke a rule of tables, indexes or vacuum."},
	{"replay", DesignRule, 0, "a replica applies each WAL record whole, and removes nothing that its snapshots need", "WAL replay exposed a replica's readers to a wrong state."},
	{"reread", Data, 0, "all scans of a table in one snapshot return the same rows", "Two scans in one snapshot returned different rows."},
	{"history", DesignRule, 0, "the recorded history is well formed", "The recorded history is malformed."},
	{"balances", Data, 0, "every audit of a long run finds the exact balances", "An audit found a wrong account balance."},
	{"recovery", Availability, Stalls, "the database opens after a power cut", "The database could not be read after the final power cut."},
	{"readable", Availability, 0, "the server can read all of its data", "The server detected damage and refused to read its data."},
	{"growth", DesignRule, 0, "tables stop growing under a steady workload", "A table or index kept growing."},
	{"pace", DesignRule, 0, "commits, cleanup and vacuum keep up with the workload", "The workload or vacuum fell behind."},
	{"atomic", Data, Keyed, "multi-key transactions take effect whole", "A locking read saw part of a transaction, or one that should not exist."},
	{"restore", Data, 0, "", ""},
	{"leases", Availability, 0, "", ""},
	{"balance", Availability, 0, "", ""},
}
