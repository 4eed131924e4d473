package runner

import (
	"slices"

	"tornpage/checkers"
	"tornpage/experiments/dbrun"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/setting"
	"tornpage/experiments/scenario"
	"tornpage/faults"
)

// Promise is what a design guarantees under the settings of one plan.
type Promise struct {
	Declared scenario.Guarantees
	// Inapplicable says, for each guarantee that has no meaning under these settings, why.
	Inapplicable map[scenario.Guarantees]string

	Primary    string            // as in scenario.Topology
	Replica    string            // as in scenario.Endpoints
	ClientZone string            // of the clients' machines
	Servers    []string          // in the order of the topology
	Disks      []faults.DiskName // whose loss scenario.DurableAfterDiskLoss covers

	CanCancel bool // a plan may cancel the primary's waits for its standby
}

// Promise returns what the scenario's design guarantees under a plan's settings.
func (s Scenario) Promise(p faults.Plan) (Promise, error) {
	x, err := s.build(p, scenario.Checked)
	if err != nil {
		return Promise{}, err
	}

	promise := Promise{
		Declared: x.Declared(), Inapplicable: map[scenario.Guarantees]string{}, ClientZone: x.Clientele.Zone,
		Primary: x.Topology.Primary, Replica: x.Topology.Endpoints.Replica, Disks: x.LosableDisks(),
		CanCancel: x.Topology.Cancel != nil && x.Topology.Primary != "" && !x.Env.AsyncStandby,
	}
	for _, n := range x.Topology.Nodes {
		promise.Servers = append(promise.Servers, n.Name)
	}
	for _, g := range scenario.EveryGuarantee().List() {
		if why := x.Inapplicable(g); why != "" {
			promise.Inapplicable[g] = why
			promise.Declared &^= g
		}
	}
	return promise, nil
}

// Margins returns the smallest failures that harm the scenario's design under a plan's settings.
func (s Scenario) Margins(p faults.Plan) (dbrun.Margins, error) {
	x, err := s.build(p, scenario.Checked)
	if err != nil {
		return dbrun.Margins{}, err
	}
	return x.Margins(), nil
}

// guaranteeNames is the database's run.Wording.Guarantees. An invalid plan has none.
func (s Scenario) guaranteeNames(p faults.Plan) (promised, demanded []string) {
	x, err := s.build(p, scenario.Checked)
	if err != nil {
		return nil, nil
	}

	for _, g := range x.Declared().List() {
		promised = append(promised, g.String())
	}
	for _, g := range x.Demanded.List() {
		demanded = append(demanded, g.String())
	}
	return promised, demanded
}

// demandsOf is the database's run.Scenario.Demands.
func demandsOf(p faults.Plan) (all []run.Demand) {
	for _, g := range scenario.ReadDemand(scenario.NewValues(p, nil)).List() {
		all = append(all, run.Demand{
			Name:  g.String(),
			Needs: subjectOf(g) + ", and clients at work during every step",
			Judge: func(t *run.Traced) checkers.Verdict { return dbrun.Judge(t, g) },
		})
	}
	return all
}

// subjectOf names what a guarantee is about.
func subjectOf(g scenario.Guarantees) string {
	switch g {
	case scenario.DurableAfterCrash:
		return "an acknowledged commit"
	case scenario.DurableAfterFailover:
		return "a failover after an acknowledged commit"
	case scenario.DurableAfterDiskLoss:
		return `a step such as "at 100ms disk MACHINE/DISK lose"`
	case scenario.Linearizable:
		return "reads and writes of keys, as in the workload register"
	case scenario.MonotonicReplicas:
		return "a replica that restarts, or a client that changes its replica"
	}
	return "enough reads of keys on a replica, as in the workload register"
}

// singleVariants is the database's run.Wording.Variants.
func (s Scenario) singleVariants() (all []run.Variant) {
	for _, variant := range s.design.Variants {
		if len(variant) != 1 {
			continue
		}
		if i := setting.Index(s.design.Settings, variant[0].Key); i >= 0 {
			all = append(all, run.Variant{Default: faults.KV{Key: variant[0].Key, Value: s.design.Settings[i].Default}, Other: variant[0]})
		}
	}
	return all
}

// isRisky is the database's run.Wording.IsRisky. Seeds draw only safe layouts, such as quorums that overlap.
func (s Scenario) isRisky(kv faults.KV) bool {
	isOtherLayout := func(d faults.Dim) bool { return d.Key == kv.Key && !slices.Contains(d.Values, kv.Value) }
	return slices.Contains(slices.Concat(s.design.Variants...), kv) || slices.ContainsFunc(s.layouts, isOtherLayout)
}

// variantKeys returns the settings on which the design's guarantees depend.
func (s Scenario) variantKeys() (keys []string) {
	for _, kv := range slices.Concat(s.design.Variants...) {
		keys = append(keys, kv.Key)
	}
	return keys
}

// withoutVariants removes the drawn values of variantKeys if the caller demands a guarantee, since a
// violation would otherwise be one of other settings. It also does so if they contradict the caller's settings.
func (s Scenario) withoutVariants(p faults.Plan, c run.Overrides) faults.Plan {
	keys := s.variantKeys()
	isVariant := func(kv faults.KV) bool { return slices.Contains(keys, kv.Key) }

	remove := slices.Contains(c.Fixed, scenario.DemandKey)
	if given := slices.DeleteFunc(slices.Clone(c.Values), func(kv faults.KV) bool { return !isVariant(kv) }); !remove && len(given) > 0 {
		combined := faults.Plan{Scenario: p.Scenario, Config: faults.WithValues(p.Config, given...)}
		_, refusal := s.Promise(combined)
		remove = refusal != nil
	}

	if remove {
		p.Config = slices.DeleteFunc(slices.Clone(p.Config), isVariant)
	}
	return p
}
