package main

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/require"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/cmd/tornpage/internal/commands"
	"tornpage/cmd/tornpage/internal/runs"
	"tornpage/experiments"
	"tornpage/experiments/harness/run"
	"tornpage/internal/testtier"
)

// cancelOnLog stands in for standard error, and presses Ctrl-C once the engine has started.
type cancelOnLog struct{ cancel context.CancelFunc }

func (c cancelOnLog) Write(line []byte) (int, error) {
	if bytes.Contains(line, []byte("epoch 1")) {
		c.cancel()
	}
	return len(line), nil
}

func TestInterruptKeepsPartialResults(t *testing.T) {
	inCopyOf(t, "testdata/inputs")
	defer func(grace time.Duration) { app.InterruptGrace = grace }(app.InterruptGrace)
	app.InterruptGrace = time.Hour // the run itself must stop, however slow this machine is
	for _, line := range []string{"replay quiet-at-1000h.plan", "run local/tpcb --for 999h --set keys=100"} {
		ctx, cancel := context.WithCancel(t.Context())
		var out bytes.Buffer
		a := &app.App{Out: &out, Err: cancelOnLog{cancel}, Env: os.Getenv, Now: time.Now}
		require.Equal(t, app.ExitUnknown, commands.Execute(ctx, a, strings.Fields(line+" --log --trace events")))
		require.Regexp(t, `(?s)^INTERRUPTED after .*\nevents +[1-9]`, out.String())
		require.Contains(t, fileText(t, "events"), " starts (boot 1)")
		require.NoDirExists(t, "failures")
	}
}

func TestInterruptEndsAStuckCommand(t *testing.T) {
	defer func(grace time.Duration) { app.InterruptGrace = grace }(app.InterruptGrace)
	app.InterruptGrace = time.Millisecond
	ctx, cancel := context.WithCancel(t.Context())
	stuck := &cobra.Command{Use: "study", Run: func(*cobra.Command, []string) {
		cancel()
		<-t.Context().Done()
	}}
	stuck.SetArgs([]string{})
	require.ErrorContains(t, new(app.App).ExecuteInterruptibly(ctx, stuck, nil), "did not stop")
}

func TestInterruptAbandonsBlockedWork(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	require.ErrorIs(t, app.AbandonOnInterrupt(ctx, func() error {
		cancel()
		<-t.Context().Done()
		return nil
	}), app.ErrInterrupted)
}

// Watching for Ctrl-C, showing progress and logging faults must not change a run.
func TestWatchingKeepsTheHash(t *testing.T) {
	t.Chdir(t.TempDir())
	settings := []string{"sched=uniform", "sched=priorities", "costs=calibrated"}
	for _, setting := range testtier.Pick(settings[:1], settings) {
		plan, _ := expectExit(t, app.ExitClean, "plan print local/bank --strategy swarm --set ops=40 --set "+setting)
		require.NoError(t, os.WriteFile("p", []byte(plan), 0o600))
		p, err := runs.ReadPlan("p")
		require.NoError(t, err)
		plain, err := experiments.Run(p, run.Options{})
		require.NoError(t, err)
		var out bytes.Buffer
		a := &app.App{Out: &out, Err: io.Discard, ErrTTY: true, Env: os.Getenv, Now: time.Now}
		require.Equal(t, app.ExitClean, commands.Execute(t.Context(), a, []string{"replay", "p", "--load"}))
		require.Contains(t, out.String(), fmt.Sprintf("%016x", plain.Hash), setting)
	}
}

func TestPlanWarnings(t *testing.T) {
	inCopyOf(t, "testdata/inputs")
	_, stderr := expectExit(t, app.ExitClean, "plan check quiet-at-1000h.plan")
	require.Contains(t, stderr, "faults end only after 1000h")

	const args = " local/register --no-faults --set ops=10 --set quorum.nodes=7"
	plan, _ := expectExit(t, app.ExitClean, "plan print"+args)
	require.NoError(t, os.WriteFile("p", []byte(plan), 0o600))
	for _, line := range []string{"run" + args, "hunt --seeds 2" + args, "replay p", "plan check p"} {
		_, stderr := expectExit(t, app.ExitClean, line)
		require.Equal(t, 1, strings.Count(stderr, "setting quorum.nodes has no effect on local/register"), line)
	}
}

func TestRunTooLargeForMemory(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("needs ulimit -v")
	}
	t.Setenv(asCommand, "1")
	self, err := os.Executable()
	require.NoError(t, err)
	limited := func(line string) *exec.Cmd {
		return exec.Command("sh", "-c", `ulimit -v 4000000 && exec "$0" `+line, self)
	}
	if err := limited("version").Run(); err != nil {
		t.Skipf("this binary cannot start under the limit, as with -race: %v", err)
	}
	const args = " local/register --set shared_buffers=8GB"
	for _, line := range []string{"replay testdata/inputs/pool-at-limit.plan", "run" + args, "hunt" + args,
		"run local/bank --set keys=100,000,000", "run local/register --set redo.pages=1048576"} {
		c := limited(line)
		out, _ := c.CombinedOutput()
		require.Regexp(t, `^tornpage: .*needs about [\d.]+ GiB of memory.*\n$`, string(out))
		require.Equal(t, app.ExitUsage, c.ProcessState.ExitCode())
	}
}

func TestEveryOperationRuns(t *testing.T) {
	testtier.FullOnly(t)
	stdout, _ := expectExit(t, app.ExitClean, "replay testdata/inputs/ops-30000.plan -v")
	require.Regexp(t, `operations +30,\d{3}:`, stdout)
}

func TestMeasuredRunReportsPerformance(t *testing.T) {
	stdout, _ := expectExit(t, app.ExitClean, "run local/register --no-faults --set measure=on --set warmup=10ms --set duration=50ms")
	require.Regexp(t, `throughput +[1-9][\d,]* txn/s\ncommit p50 `, stdout)
}
