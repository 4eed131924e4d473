// Package run carries out one plan in a simulated world, and checks the result. It knows the world,
// the faults, the clients and the verdicts, but not what it tests: packages dbrun and userrun each
// supply a System.
//
// A Scenario starts a Run for a plan, and a Procedure says how that run proceeds. The usual one is Checked:
//
//  1. The clients run while the plan's faults act.
//  2. The faults end, and everything that is down restarts. Each client must commit within a time limit.
//  3. The servers crash once more and recover, and the audit reads everything.
//  4. The Subject checks the history. The run adds the checks "exits" and "progress".
//
// Scenario.Trace also keeps a narrative.Record, so that its result can explain a failure.
// A Load makes the clients work for as long as the plan lasts.
//
// This package is not supported API and may change in any release.
//
// # Plans without a quiet step
//
// The time limits of the checks begin when the faults end. Without a quiet step, that is when the
// last fault ends. If a fault has an "after" trigger or no end, that time is not known in advance.
// The run then uses the setting "horizon", which is 1 s by default. In a plan without
// the setting "ops", an "at" step beyond the horizon moves it to that long after the step.
// The horizon ends no fault, because a plan may test an endless one, or one that strikes the final recovery.
//
//   - A pause, a network fault or a disk fault that is active at the horizon postpones it until
//     the plan's scheduled steps are over. A crash does not, so a later "at" step may never fire.
//   - If such a fault has no end, it stays. A check that runs out of time then fails, and names the
//     step. One unreachable storage node is enough for that, because every node must catch up.
//   - A step can still trigger after the horizon. Clients that are still
//     working go on through it, and the time limits begin anew at its end. Otherwise, as during
//     the final audit, a check is undecided if the fault may have used up its time.
//
// A process that exits by itself stays down until the faults end, unless restart.delay is set.
//
// A Load gives the clients more operations only once one has finished while a step is pending, so a plan with
// early faults keeps its hash. Generated plans fix ops and reroute=off, because they place faults by operations.
//
// Reading route: scenario.go, run.go, checked.go with budget.go, probe.go, progress.go, service.go, exits.go and horizon.go;
// result.go, traced.go, record.go, checks.go, evidence.go, explain.go. client.go, load.go, reroute.go and recorder.go serve workloads.
package run
