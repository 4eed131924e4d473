//go:build !js

package experiments

import (
	"context"

	"tornpage/experiments/dbrun/deploy"
	"tornpage/faults"
)

// Deploy runs a plan on real machines: each process of the scenario is an
// operating system process (this program, started again: see DeployChild) on
// oshost, with the real clock, TCP on loopback and files in a directory.
//
// The faults of a real run are SIGKILL and reboot. A kill keeps the operating
// system's cache, so all that was written survives: what loses or tears data
// that was not synced shows up in the simulator alone, as do faults of
// networks, disks and clocks. A plan that has them is refused. What a real run
// adds is that the same boot functions work on real clocks, sockets and files,
// and that memory lost at any instant of a real schedule is recovered from.
//
// The plan's time begins with the first operation that a client is told to be
// committed. After the last fault the clients go on until each has committed
// some more; then every server is killed, booted, and all keys are read. The
// checks are those of the simulated run, on the merged journals of all
// processes (see board on why their stamps can be compared). Time decides no
// verdict but that of progress, by Bound.
//
// The error is about the plan or the machine; what went wrong in the run is in
// the result. No process and, without Dir, no file is left behind.
func Deploy(ctx context.Context, p faults.Plan, opt deploy.DeployOptions) (*deploy.Deployed, error) {
	return deploy.Run(ctx, Catalog().BuildReal, p, opt)
}

// KillPlan draws a plan that can be deployed: the settings that the seed's
// plan has, and so many kills of servers, each followed by a reboot.
func KillPlan(sc Scenario, seed uint64, kills int) (faults.Plan, error) {
	return deploy.Scenario(sc.BuildReal).WithKills(sc.Plan(seed), kills)
}

// DeployChild is what a program that calls Deploy does first of all: if it was
// started as a process of a deployment it is one until its end, and exits with
// the code. Otherwise handled is false, and the program is what it always is.
func DeployChild() (handled bool, exitCode int) { return deploy.RunChild(Catalog().BuildReal) }
