package main

// bug is a published bug, and the symptom that identifies it.
type bug struct {
	program string
	link    string
	title   string
	buggy   string // a release that has the bug
	notRun  string // why there is no pair of a buggy and a fixed release

	// A failure shows the bug if its message matches symptom, and its plan matches
	// with but not without. All three are regular expressions; the last two may be empty.
	symptom, with, without string
}

// setAside reports whether the scenarios were developed without looking at the results for bugs[i].
func setAside(i int) bool { return i%3 == 2 }

const (
	etcdIssues = "https://github.com/etcd-io/etcd/issues/"
	natsIssues = "https://github.com/nats-io/nats-server/issues/"
	natsPulls  = "https://github.com/nats-io/nats-server/pull/"

	// failedSync matches plans in which any release of etcd can lose writes, for another reason.
	failedSync = `fail-sync`
)

// bugs starts with the track record in etcd's tests/robustness/README.md, in its order.
// The others are sorted by program and number. Append new ones, because the position decides which are set aside.
var bugs = []bug{
	{
		program: "etcd", link: etcdIssues + "13766", buggy: "v3.5.0",
		title:   "A crash under load skips a write",
		symptom: `skipped a write that n\d applied`, without: `app.auth=on|` + failedSync,
	}, {
		program: "etcd", link: etcdIssues + "14370", buggy: "v3.5.0",
		title:   "A single member loses a write",
		symptom: `the only member lost an acknowledged write`, without: failedSync,
	}, {
		program: "etcd", link: etcdIssues + "14571", buggy: "v3.5.5",
		title:   "Permissions are stale after a snapshot",
		symptom: `denied a request that the user's role permits`,
	}, {
		program: "etcd", link: "https://github.com/etcd-io/etcd/pull/14685", buggy: "v3.5.5",
		title:   "A crash in defragmentation repeats writes",
		symptom: `applied a write twice`, with: `app.maintenance=on`,
	}, {
		program: "etcd", link: etcdIssues + "15220", buggy: "v3.5.5",
		title:   "A progress notification overtakes events",
		symptom: `after a progress notification for revision`,
	}, {
		program: "etcd", link: etcdIssues + "15271", buggy: "v3.5.5",
		title:   "A watch goes back in time",
		symptom: `a watch went back from revision`,
	}, {
		program: "etcd", link: etcdIssues + "17247", notRun: "never released",
		title:   "A watch repeats an event",
		symptom: `twice in a row`,
	}, {
		program: "etcd", link: etcdIssues + "17529", buggy: "v3.5.5",
		title:   "A starved watch loses events",
		symptom: `a watch skipped compacted revisions without an error`,
	}, {
		program: "etcd", link: etcdIssues + "17780", buggy: "v3.5.5",
		title:   "A crash in compaction lowers the revision",
		symptom: `fell below a compacted deletion`, without: failedSync,
	}, {
		program: "etcd", link: etcdIssues + "18089", buggy: "v3.5.5",
		title:   "Compaction drops a delete event",
		symptom: `a watch missed the deletion at the revision of a compaction`,
	}, {
		program: "etcd", link: etcdIssues + "18667", buggy: "v3.5.5",
		title:   "A compacted read splits a transaction",
		symptom: `applied a transaction that n\d rejected for its compacted read`,
	}, {
		// This release has the fix for 18089, whose symptom is the same.
		program: "etcd", link: etcdIssues + "19179", buggy: "v3.5.16",
		title:   "A resumed compaction drops a delete event",
		symptom: `a watch missed the deletion at the revision of a compaction`,
	}, {
		program: "etcd", link: etcdIssues + "20221", buggy: "v3.5.5",
		title:   "A watch of the future reports the past",
		symptom: `a watch of a future revision got`,
	}, {
		program: "badger", link: "https://github.com/dgraph-io/badger/issues/1847", buggy: "v4.1.0",
		title:   "DB.Sync skips the memtable's log",
		symptom: `durable broken`, with: `app.sync=call`, without: failedSync,
	}, {
		program: "bbolt", link: "https://github.com/etcd-io/bbolt/issues/152", buggy: "v1.3.2",
		title:   "Rollback panics with NoFreelistSync",
		symptom: `(?s)index out of range.*\(\*Tx\)\.rollback`,
	}, {
		program: "buntdb", link: "https://github.com/tidwall/buntdb/issues/71", buggy: "v1.1.2",
		title:   "A torn last record prevents opening",
		symptom: `(consecutive starts|does not stay up).*unexpected EOF`,
	}, {
		program: "nats", link: natsIssues + "6600", buggy: "v2.10.22",
		title:   "A kill while emptying resets the sequence",
		symptom: `the only server restarted the sequence .* after its messages were removed`, without: `app.first-sequence=1000`,
	}, {
		program: "nats", link: natsPulls + "6753", buggy: "v2.10.22",
		title:   "A restart purges a stream with first_seq",
		symptom: `the only server restarted the sequence .* although nothing was removed`, with: `app.first-sequence=1000`,
	}, {
		program: "nats", link: natsPulls + "6861", buggy: "v2.10.22",
		title:   "A purge leaves a wrong first sequence",
		symptom: `the first sequence \d+ names no message after a purge up to it`,
	}, {
		program: "nats", link: natsIssues + "6888", buggy: "v2.10.22",
		title:   "Kills make a cluster forget a stream",
		symptom: `the cluster lost the stream`,
	}, {
		program: "nats", link: natsPulls + "7676", buggy: "v2.10.22",
		title:   "A kill during a purge resets the sequence",
		symptom: `the only server restarted the sequence .* after an interrupted purge`, without: `app.first-sequence=1000`,
	}, {
		program: "raft", link: "https://github.com/hashicorp/raft/issues/697", notRun: "no release has a fix",
		title: "A follower installs snapshots for ever",
	}, {
		// It was known beforehand. The plan ../../hashicorpraft/testdata/stale-leader.plan shows it, but no search has found it.
		program: "raft", link: "https://github.com/hashicorp/raft/issues/695", notRun: "no release has a fix",
		title: "A deposed leader appends with the new term",
	},
}
