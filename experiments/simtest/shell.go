package simtest

import (
	"context"
	"flag"
	"fmt"
	"os"
	"strings"

	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/story"
	"tornpage/experiments/replay/inspect"
	"tornpage/experiments/replay/moment"
	"tornpage/faults"
)

// openShell runs the shell on a plan. A failure opens at its decisive event.
func openShell(sc run.Scenario, p faults.Plan) error {
	replay, err := moment.Record(context.Background(), sc, p)
	if err != nil {
		return err
	}

	start := uint64(1)
	v := &inspect.View{Replay: replay, Out: os.Stdout, Err: os.Stdout, Paint: func(_, text string) string { return text }}
	v.PrintVerdict = func(m *run.Traced) {
		lines := []string{"PASSED: all checks hold"}
		if !m.Worst().Green() {
			lines = m.Explain("")
			if told, err := story.Tell(sc, m.Plan, story.More{}); err == nil {
				lines, start = told.Text(story.Full), told.DecisiveEvent()
			}
		}
		fmt.Println(strings.Join(lines, "\n"))
	}

	v.PrintVerdict(v.Run)
	if err := v.Show(v.At(start), inspect.Query{}); err != nil {
		return err
	}
	return v.Shell(context.Background(), shellInput(), start)
}

// shellInput returns what the user types or pipes in. The go command, which the flag reveals, gives a test
// no standard input. Linux lets us open that command's own, and elsewhere there is only the terminal.
func shellInput() *os.File {
	if flag.Lookup("test.paniconexit0").Value.String() == "true" {
		for _, name := range []string{fmt.Sprintf("/proc/%d/fd/0", os.Getppid()), "/dev/tty", "CONIN$"} {
			if in, err := os.Open(name); err == nil {
				return in
			}
		}
	}
	return os.Stdin
}
