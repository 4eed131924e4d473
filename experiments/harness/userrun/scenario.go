package userrun

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/engine/host"
	"tornpage/experiments/harness/run"
	"tornpage/faults"
	"tornpage/internal/format"
	"tornpage/sim"
	"tornpage/sim/draw"
)

// Spec describes a user's servers and what is asked of them. Package kvtest documents the
// fields that it shares with this.
type Spec struct {
	Name     string
	World    sim.Config
	Next     func(r *host.Rand, op *checkers.Op)
	Last     []checkers.Op
	Checks   []func(h *checkers.History) checkers.Verdict
	Budget   faults.Budget
	Settings []faults.Dim
	Marks    []string
	Profile  faults.Profile

	MayLoseSuffix bool
	DiskLosses    int
	// RecoveryTime, if above QuietTail, is how long after the faults clients may take to commit.
	RecoveryTime time.Duration

	// UnvariedSettings are further keys that plans may have on their config line. Seeds draw values only for those in Settings.
	UnvariedSettings []string
	// OptionalMarks are marks at which faults aim, and that the runs need not reach.
	OptionalMarks []string
	FinalCrash    FinalCrash
	// LastsUntilQuiet, if set, reports whether a plan's settings act until its quiet step.
	// Otherwise the faults end with the last of its steps.
	LastsUntilQuiet func(faults.Plan) bool

	// Extend, if set, is called once per run. Its result replaces Client, Last, Checks and MayLoseSuffix.
	Extend func(*Env) (Extension, error)

	// Client is called at each boot of a client's process. What it gives asks the
	// engine for one operation and waits for the answer, for at most timeout.
	Client func(m host.Machine, timeout time.Duration) func(op *checkers.Op) error
}

// What Spec.Client may answer beside nil, for committed, and any other error,
// for an outcome that nobody knows.
var (
	ErrNotSent = errors.New("the request never left the client")
	ErrAborted = errors.New("the engine refused: nothing of it took effect")
)

// defaultZone is the zone of the machines that name none.
const defaultZone = "a"

func (c *Spec) patience() time.Duration { return max(run.QuietTail, c.RecoveryTime) }

// Scenario checks the parts and puts them together.
func (c Spec) Scenario() (run.Scenario, error) {
	if c.Client == nil && c.Extend == nil || len(c.World.Hosts) == 0 {
		return run.Scenario{}, errors.New("a scenario needs processes, and clients that ask them")
	}
	if c.MayLoseSuffix && len(c.World.Hosts) > 1 {
		return run.Scenario{}, fmt.Errorf("MayLoseSuffix needs a single host, but the world has %d", len(c.World.Hosts))
	}
	names, err := c.names()
	if err != nil {
		return run.Scenario{}, err
	}
	if n := len(names.Disks); c.DiskLosses < 0 || c.DiskLosses > 0 && c.DiskLosses >= n {
		return run.Scenario{}, fmt.Errorf("DiskLosses is %d, but the world has %s, of which at least one must remain", c.DiskLosses, format.Plural(n, "disk"))
	}
	kinds := c.completeBudget()
	sc := run.Scenario{Name: c.Name, Budget: c.Budget, Start: c.start, Set: c.set}
	sc.Plans = run.Plans{
		RequiredMarks: c.Marks, Patience: c.patience(),
		Space: faults.Space{
			Scenario: c.Name, Names: names, Kinds: kinds, Markers: names.Hosts[len(run.TargetedClients()):], Budget: &c.Budget,
			Params: []faults.Dim{
				{Key: "clients", Values: []string{"4", "2", "8"}},
				{Key: "keys", Values: []string{"8", "2", "32"}},
				{Key: "ops", Values: []string{"160"}},
				{Key: "writes", Values: []string{"50", "80"}},
			},
			Config: append([]faults.Dim{
				{Key: "cores", Values: []string{"1", "2", "4"}},
				{Key: "disk.sector", Values: []string{"512", "4096"}},
				{Key: "disk.cache", Values: []string{"0", "32"}},
				{Key: "disk.profile", Values: []string{"fast", "nvme", "gp3"}},
			}, c.Settings...),
			Horizon: time.Second + run.QuietTail,
			Quiet:   run.QuietTail,
			Profile: c.Profile,
		},
	}
	sc.Space.MachineOf = map[string]string{}
	for _, h := range c.World.Hosts {
		sc.Space.MachineOf[h.Name] = h.Machine
	}
	if len(c.Profile.Transitions) > 0 {
		sc.Aimed = c.restartsAtTransition
	}
	return sc, sc.Space.Check()
}

// completeBudget adds the default claims and DiskLosses to c.Budget, and returns the
// kinds of fault that seeds draw.
func (c *Spec) completeBudget() []faults.Kind {
	kinds := run.ConnectionFaults()
	if len(c.Budget.Claims) == 0 {
		c.Budget = faults.LocalBudget()
	} else {
		kinds = nil
		for _, claim := range c.Budget.Claims {
			kinds = append(kinds, claim.Kinds...)
		}
	}
	if c.DiskLosses > 0 { // first, because a fault falls under the first claim that names it
		losses := faults.Claim{Kinds: []faults.Kind{faults.KindLose}, AtOnce: c.DiskLosses}
		c.Budget.Claims = append([]faults.Claim{losses}, c.Budget.Claims...)
		if !slices.Contains(kinds, faults.KindLose) {
			kinds = append(kinds, faults.KindLose)
		}
	}
	c.Budget.Storage = cmp.Or(c.Budget.Storage, c.Name)
	return kinds
}

// restartsAtTransition gives half of the seeds steps that restart every server at the
// first occurrences of one transition, to test what it remembers of it.
func (c *Spec) restartsAtTransition(seed uint64) (steps []faults.Step) {
	r := draw.New(seed, "custom", "transition")
	if r.Chance(1, 2) || slices.ContainsFunc(c.Budget.Claims, limitsCrashes) {
		return nil
	}
	mark := c.Profile.Transitions[r.N(uint64(len(c.Profile.Transitions)))]
	for occurrence := range 1 + r.N(8) {
		for _, h := range c.World.Hosts {
			steps = append(steps, faults.Step{Trigger: faults.OnMark(occurrence+1, mark, h.Name), For: time.Millisecond, Action: faults.Kill{Host: h.Name}})
		}
	}
	if ok, _ := faults.Within(faults.Plan{Steps: steps}, c.Budget); !ok {
		return nil
	}
	return steps
}

// limitsCrashes reports whether a claim bounds how many targets may fail at once.
// A bound on lost disks does not count, because restarts lose none.
func limitsCrashes(claim faults.Claim) bool {
	return claim.AtOnce > 0 && !slices.Equal(claim.Kinds, []faults.Kind{faults.KindLose})
}

// names are the parts of the world that faults may strike, clients first.
func (c *Spec) names() (faults.Names, error) {
	n := faults.Names{Hosts: run.TargetedClients(), Zones: []string{run.ClientZone}, Marks: slices.Concat(c.Marks, c.OptionalMarks)}
	for _, m := range c.World.Machines {
		n.Machines = append(n.Machines, m.Name)
		if zone := cmp.Or(m.Zone, defaultZone); !slices.Contains(n.Zones, zone) {
			n.Zones = append(n.Zones, zone)
		}
		for _, d := range m.Disks {
			n.Disks = append(n.Disks, faults.DiskName{Machine: m.Name, Disk: d.Name})
		}
	}
	for _, h := range c.World.Hosts {
		if run.IsClient(h.Name) || h.Name == run.AuditName {
			return n, fmt.Errorf("a process is named %q as clients are, or the audit: give it another name", h.Name)
		}
		n.Hosts = append(n.Hosts, h.Name)
	}
	return n, nil
}
