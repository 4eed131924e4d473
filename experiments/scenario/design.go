package scenario

import (
	"cmp"
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/engine/cluster"
	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/wal"
	"tornpage/experiments/harness/narrative"
	"tornpage/experiments/harness/run"
	"tornpage/faults"
)

// Names that all scenarios share.
const (
	WriterName                  = "db"                // the process of the first writer
	AuditName                   = run.AuditName       // the process that reads everything after the last recovery
	OpenedMark                  = "db.opened"         // reached when a writer has recovered
	ShutdownBegunMark           = "db.shutdown-begun" // a writer holds back new changes, after the step "operator clean-restart"
	ShutdownMark                = "db.shut-down"      // it has closed its storage, and exits
	Port              host.Port = 1                   // where writers and replicas accept clients
)

// Design is one storage topology.
type Design struct {
	Name, About string
	Offers      Features
	// Restores says that the design audits restored copies of the database, so
	// the workload's Driver must be a PastAuditor.
	Restores bool
	// OnlyDetectsTears says that the design need not repair a torn page. A run then passes if a server
	// refuses such a page, by not starting or with an error of errkind.Damagedf. Using the page still fails.
	OnlyDetectsTears bool
	Settings         []Setting
	// ReadSettings optionally returns the configuration that Build reads from those settings. A report
	// compares it between plans, to tell which settings differ from their defaults.
	ReadSettings func(*Values) any
	// IneffectiveSettings optionally describes the settings that do nothing without another one.
	IneffectiveSettings func(*Values) []string
	// Facts optionally returns what "tornpage list" says about the design under some settings. The playground's heading has the first.
	Facts func(*Values) []Fact
	// CanMissCommits optionally reports whether, under some settings, a recovery's quorum need not meet that of a commit.
	CanMissCommits func(*Values) bool
	// Measured replaces the defaults of common settings in measured runs. Those of the workload come first.
	Measured []faults.KV
	// CycleBytes optionally returns the WAL after which the longest cycle of Topology.Backlogs repeats.
	// A study scales the server down until it can simulate that cycle. Checkpoints are known to it.
	CycleBytes func(*Values) int64
	// Faults describes the faults to draw under a workload that uses the given
	// features. If it is nil, every node is a target of faults.LocalBudget.
	Faults func(uses Features) Faults
	// Build is called once per run, before Env.World exists. The topology owns
	// all of the run's state: several runs execute concurrently.
	Build func(*Env) (Topology, error)

	// Checks describes the design's own checks, those of Topology.Verdicts, for failure reports.
	Checks []Check
	// Marks says what the design's marks mean, so that a run can tell how pages and logs were repaired.
	Marks MarkMeanings
	// Aliases are other names for Settings, such as those of the system that it models.
	Aliases faults.Aliases
	// Notes are printed below the tables of a study.
	Notes []Note
	// WaitLabels renames wait events in text and HTML reports.
	WaitLabels WaitLabels
	// Estimate lets "study --estimate" cover the design.
	Estimate EstimateTerms

	// Variants lists the settings under which the design's guarantees differ. "tornpage guarantees"
	// gives each a row of its own, after the row of the default settings.
	Variants [][]faults.KV
	// RealSystem says where the system that the design models guarantees less, or more.
	RealSystem string
	// ModelledOn names the real system of each row, or OwnVariant. Its keys are the rows' names, such
	// as "local synchronous-commit=off", so that a design which is derived from this one claims nothing.
	ModelledOn map[string]string
	// CellNotes say what a reader would wrongly conclude from some cells.
	CellNotes []CellNote

	// Wrap, if set, puts this design in front of another, under the name THIS-OTHER.
	Wrap func(inner Design) Design
}

// Fact is a property of a design.
type Fact struct {
	Name  string `json:"name"`
	Value string `json:"value"`
}

// The meanings of marks. "go doc -all tornpage/experiments/harness/narrative" has the details.
type (
	MarkMeanings = narrative.MarkMeanings // by the mark's name
	MarkMeaning  = narrative.MarkMeaning  // an Event, and for a repair its Source, such as "a peer"
)

// The values of MarkMeaning.Event.
const (
	PageDamaged   = narrative.PageDamaged   // the page just read failed its verification
	RedoBegun     = narrative.RedoBegun     // the server begins to replay its WAL
	PagesRedone   = narrative.PagesRedone   // the pages overwritten so far without a read came from WAL records
	PagesRestored = narrative.PagesRestored // such pages came from Source
	LogGapFound   = narrative.LogGapFound   // the server has received WAL, but lacks earlier records
	LogGapFilled  = narrative.LogGapFilled  // the server has caught up from Source
	LogGapClosed  = narrative.LogGapClosed  // its log has no gap any more
	LogResent     = narrative.LogResent     // the server has sent unacknowledged WAL again
	Waited        = narrative.Waited        // the server's work has had to wait for Source
	Acted         = narrative.Acted         // the server has done what Source says, such as "replaced a node"
)

// WaitLabels maps the name of a wait event to the label that suits a design. JSON and CSV keep the name.
type WaitLabels map[string]string

// Label returns the label of a wait event, which by default is its name.
func (l WaitLabels) Label(name string) string { return cmp.Or(l[name], name) }

// Note explains a design's figures in a study.
type Note struct {
	Metric string // the note appears only if the study has this metric; empty: always
	Text   string

	// OnFailover shows the note only if a writer opened again during the window, and then also in the short output.
	OnFailover bool
}

// Faults is what seeds draw for a design.
type Faults struct {
	// Space holds the budget, fault targets, crash marks and the design's drawn
	// settings. Compose adds the name, the horizon and the workload's settings.
	faults.Space
	// RequiredMarks are code paths that a hunt must reach to count as clean.
	RequiredMarks []string
	// DisabledMarks are the required marks that no run with a setting can reach. A hunt that fixes the setting needs none of them.
	DisabledMarks map[faults.KV][]string
	// Aimed optionally draws steps that every plan has besides the random ones.
	Aimed func(seed uint64) []faults.Step
	// AlwaysAimed adds them also under a strategy that aims its own faults.
	AlwaysAimed bool
	// Layouts are config settings that decide which nodes exist. The correlated strategy
	// chooses their values first, and passes them to Extend to add targets and roles.
	// One without values is never drawn, so Extend gets it only from the user.
	Layouts []faults.Dim
	Extend  func(layout *Values, f *Faults)
}

// Target adds a server, its machine and its disks to the fault targets.
func (f *Faults) Target(name string, disks ...string) {
	f.Hosts = append(f.Hosts, name)
	f.Machines = append(f.Machines, MachineOf(name))
	for _, d := range disks {
		f.Disks = append(f.Disks, faults.DiskName{Machine: MachineOf(name), Disk: d})
	}
}

// TargetSpares adds servers that can replace the hosts of member's role.
func (f *Faults) TargetSpares(member string, spares []string, disks ...string) {
	for _, name := range spares {
		f.Target(name, disks...)
	}
	f.Markers = append(f.Markers, spares...)
	role := slices.IndexFunc(f.Profile.Roles, func(r faults.Role) bool { return slices.Contains(r.Hosts, member) })
	f.Profile.Roles[role].Spares = spares
}

// TargetClients adds the clients of TargetedClients to the fault targets.
func (f *Faults) TargetClients() { f.Hosts = append(f.Hosts, TargetedClients()...) }

// Topology is the servers of one run.
type Topology struct {
	Nodes []Node
	// Auxiliary nodes serve only Audit. They follow the clients in boot order and
	// are left out of measured runs.
	Auxiliary []Node
	Endpoints Endpoints
	// Guarantees is what the design promises under the plan's settings; 0: StandardGuarantees.
	// The runner takes away those that asynchronous commits or EpochCommits rule out.
	Guarantees Guarantees
	// Primary optionally names the server whose work another one takes over if it fails first.
	Primary string
	// DataCopies is how often each row is stored, for memory estimates; 0: once per node with disks.
	DataCopies int
	// WAL optionally enables the check that acknowledged commits are synced.
	WAL *WALCopies
	// ExpectedExits are errors with which a correct server may exit at any time,
	// and FaultExits those it may give once any fault has struck. Any other exit
	// must report an I/O error or damage (errkind.ErrDamaged) that the server's own disks had. Errors are
	// recognized by their kind and never by their text, so wrap them with %w.
	ExpectedExits, FaultExits []error
	// Dependencies optionally lists the nodes without whose data the database stalls.
	// A report of a stall names the first one that is not met.
	Dependencies []Dependency
	// Availability optionally declares the lasting faults through which commits and reads resume, within the
	// time limit of "progress". The check "service" verifies that. Every design must serve with faults.SlowDisk.
	Availability faults.Availability
	// Timers is optionally the sum of the leases and timeouts that a recovery may have to wait out.
	// The budgets of the checks have room for less than a second of them, and grow by twice the rest.
	Timers time.Duration
	// Switchover optionally begins a planned handover to one of Instances. It does not block.
	Switchover func(instance string)
	Instances  []string
	// Cancel optionally ends the waits of a server's commits for a synchronous standby. It does not block.
	Cancel func(faults.Cancel) (endedWait bool)
	// LaggingCopy optionally names a storage node that should have the WAL up to lsn and
	// lacks it, or returns "". It is polled before the final power cut, which would
	// revive a node that is stuck. A measured run calls it after most events, so it must be cheap.
	LaggingCopy func(lsn wal.LSN) string
	// Backlogs is the work that the servers put off, besides the writer's dirty pages and dead rows. Measured runs sample it.
	Backlogs []Backlog
	// SendsPages says that the writer's page writes cross the network.
	SendsPages bool
	// Repairing optionally describes a repair or membership change that is under way or
	// has just ended, or returns "". The check "quiet" polls it after the workload.
	Repairing func() string
	// DescribeMessage optionally decodes the design's own messages for the shell, --trace and reports. It returns
	// the zero value for others. It gets every message in order, but only in a run that somebody looks at.
	DescribeMessage func(Message) Description
	// Ready optionally reports whether the servers besides the writer have started. A measured run waits for that.
	Ready func() bool
	// WorkloadEnded is optionally called before the final power cut.
	WorkloadEnded func()
	// Audit optionally runs in the audit process, after the workload's audit.
	Audit func(host.Machine)
	// Verdicts optionally returns the design's own checks of a Checked run.
	Verdicts func() []checkers.Verdict
	// InheritedVerdicts is like Verdicts, for the design that this one derives from.
	InheritedVerdicts func() []checkers.Verdict
	// MeasuredVerdict optionally checks a measured run, which has none of the other checks of the design.
	MeasuredVerdict func() checkers.Verdict
}

// The types of Topology.DescribeMessage.
type (
	Message     = narrative.Message     // From, To, At, Port, IsReply, and Bytes, which are valid only during the call
	Description = narrative.Description // a Text that begins with the type, and the sender's Positions and State by name
)

// DoesWithout declares that the writer keeps serving whatever happens to the given servers.
func (t *Topology) DoesWithout(servers ...string) {
	t.Availability = append(t.Availability, faults.Tolerance{Servers: servers, Of: faults.AnyImpairment, AtOnce: len(servers)})
}

// Dependency says that the database needs the intact data of Needed out of Copies nodes.
type Dependency struct {
	Role           string   // what one node is called: "safekeeper"
	Nodes          []string // the nodes that can hold a copy, including spares
	Needed, Copies int
	Unused         []string // optional: the spares, which hold no copy when the run begins
	// Needs optionally replaces Needed in IsLostWith, if it matters which nodes are lost.
	Needs func(lost []string) bool
}

// IsLostWith reports whether the database cannot do without the disks of some servers, in the layout with which a run begins.
func (d Dependency) IsLostWith(lost []string) bool {
	if d.Needs != nil {
		return d.Needs(lost)
	}
	left := slices.DeleteFunc(slices.Clone(d.Nodes[:d.Copies]), func(node string) bool { return slices.Contains(lost, node) })
	return len(left) < d.Needed
}

// WALCopies says where a design must have synced a WAL record before it
// acknowledges a later commit. The runner recognizes a record by its checksum in
// the bytes that are written to the simulated disks.
type WALCopies struct {
	Disk string // the name of the disks that hold WAL
	// Required returns the number of machines for a record appended at the given time.
	Required func(appended time.Duration) int
	// LastUnsynced says that one of several required machines only has to have written the record.
	LastUnsynced bool
	// Decode optionally appends the plain content of a write to dst, for logs that
	// do not store records verbatim.
	Decode func(dst, written []byte) []byte
	// IfRecognized leaves the check out of a run in which no write to Disk contained a record.
	IfRecognized bool
}

// SyncedOn returns the rule that n machines sync each record to the named disk.
func SyncedOn(n int, disk string) *WALCopies {
	return &WALCopies{Disk: disk, Required: func(time.Duration) int { return n }}
}

// Endpoints tells clients where to connect.
type Endpoints struct {
	Replica string // the replica that clients read from; empty if there is none
	// Finder locates servers whose roles change. If nil, the writer is WriterName.
	Finder func(client host.Machine) cluster.Finder
	// Proxies, if any, accept SQL clients in place of the writer.
	Proxies []string
	// SharedCatalog says that several processes serve as writers at the same time.
	SharedCatalog bool
	// Branches, if set, lets the writer's process serve the branches of the database.
	Branches func(writer host.Machine) db.Branches
	// ClientZone is the clients' zone outside measured runs. The default is "c".
	ClientZone string
	// ReplicaErrors are the storage errors that a correct replica may return.
	ReplicaErrors []error
}

// Bypasses reports whether a commit of this writer would bypass the proxies. They use only
// the first of several writers, because their caches must see every commit.
func (e Endpoints) Bypasses(writer string) bool {
	return len(e.Proxies) > 0 && e.SharedCatalog && writer != WriterName
}
