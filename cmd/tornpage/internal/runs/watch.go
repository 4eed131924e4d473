package runs

import (
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/experiments/harness/narrative"
	"tornpage/experiments/harness/run"
	"tornpage/internal/outfile"
)

// watchFlags say what of a run is shown while it goes.
type watchFlags struct {
	log     bool
	marks   bool
	verbose bool
	trace   string
	load    LoadFlags
	meter   *Meter // of a long run

	generated bool // the plan was drawn from a seed, so nobody expects each of its steps to act
}

func (w *watchFlags) add(c *cobra.Command) {
	c.Flags().BoolVar(&w.log, "log", false, "print the processes' log lines to standard error")
	c.Flags().StringVar(&w.trace, "trace", "", "write every event to `FILE`, in the words of replay --shell")
	c.Flags().BoolVar(&w.marks, "marks", false, "print how often each mark (a named point in the engine's code) was reached")
	c.Flags().BoolVarP(&w.verbose, "verbose", "v", false, "print every statement, count and warning, and how much each check judged")
	w.load.add(c)
}

func (w *watchFlags) any() bool { return w.log || w.trace != "" || w.load.load || w.load.html != "" }

// options are the options of the run; finish, called after it, ends the trace.
func (w *watchFlags) options(a *app.App) (opt run.Options, finish func() error, err error) {
	if w.log {
		opt.Log = func(at time.Duration, process, line string) {
			fmt.Fprintf(a.Err, "%12v %-8s %s\n", at, process, line)
		}
	}
	if w.trace == "" {
		return opt, func() error { return nil }, nil
	}
	f, err := outfile.Create(w.trace)
	if err != nil {
		return opt, nil, app.Unknown(err, "choose another file with --trace")
	}
	opt.Transcript = &narrative.Transcript{Emit: func(e narrative.Event) { f.WriteString(e.String() + "\n") }}
	return opt, func() error {
		if err := f.Commit(); err != nil {
			return app.Unknown(err, "choose another file with --trace")
		}
		return nil
	}, nil
}
