package runs

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"math"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"tornpage/checkers"
	"tornpage/cmd/tornpage/internal/app"
	"tornpage/experiments"
	"tornpage/experiments/harness/bundle"
	"tornpage/experiments/harness/story"
	"tornpage/experiments/replay/convert"
	"tornpage/internal/format"
	"tornpage/internal/outfile"
)

// exportFlags are the flags of export.
type exportFlags struct {
	to, out  string
	from, up uint64 // events
	key      int64
}

// forms are what export can write.
var forms = []struct {
	name, about, next string
	write             func(*exported, io.Writer) error
}{
	{"md", "a Markdown bug report", "paste it into an issue", (*exported).markdown},
	{"perfetto", "trace events of every process", "open it at ui.perfetto.dev, or in chrome://tracing", (*exported).perfetto},
	{"shiviz", "a log with vector clocks", "load it at bestchai.bitbucket.io/shiviz", (*exported).shiviz},
	{"porcupine", "Porcupine's HTML visualisation of the keys involved", "open it in a browser", (*exported).porcupine},
	{"csv", "the history, one row per operation", "open it in a spreadsheet", (*exported).csv},
	{"bundle", "a self-contained recording of the run", "share it, or read it with: tornpage show FILE", (*exported).bundle},
}

func ExportCommand(a *app.App) *cobra.Command {
	var f exportFlags
	var about strings.Builder
	var names []string
	for _, form := range forms {
		fmt.Fprintf(&about, "\n  %-10s %s", form.name, form.about)
		names = append(names, form.name)
	}
	c := &cobra.Command{
		Use:   "export FILE",
		Short: "Export a run as Markdown, Perfetto, ShiViz, Porcupine, CSV or a bundle",
		Long:  "Exports the run in a bundle. A plan is run first. Formats:\n" + about.String(),
		Example: `  tornpage export local-register-7.bundle --to md | gh issue create -F -
  tornpage export local-register-7.bundle --to perfetto --out trace.json`,
		Args: app.Exactly(1, "a bundle or a plan file"),
		RunE: func(_ *cobra.Command, args []string) error {
			for _, form := range forms {
				if strings.EqualFold(form.name, f.to) {
					g, err := readGiven(args[0])
					if err != nil {
						return err
					}
					return export(a, &exported{a: a, g: g, f: &f}, form.write, form.next)
				}
			}
			return app.Usage(fmt.Errorf("--to %q: expected one of %s", f.to, strings.Join(names, ", ")), "try: tornpage export "+app.QuoteFile(args[0])+" --to md")
		},
	}
	c.Flags().StringVar(&f.to, "to", "", "output `FORMAT`: "+strings.Join(names, ", "))
	c.Flags().StringVar(&f.out, "out", "", "write to `FILE` instead of standard output")
	c.Flags().Uint64Var(&f.from, "from", 1, "first event to export (perfetto, shiviz)")
	c.Flags().Uint64Var(&f.up, "up-to", math.MaxUint64, "last event to export (perfetto, shiviz)")
	c.Flags().Lookup("up-to").DefValue = "all"
	c.Flags().Int64Var(&f.key, "key", -1, "key to show with the keys written alongside it; -1 for the failing key (porcupine)")
	return c
}

// exported is a run on its way into another form.
type exported struct {
	a *app.App
	g *given
	f *exportFlags
	b *bundle.Bundle
}

func export(a *app.App, x *exported, write func(*exported, io.Writer) error, next string) (err error) {
	if x.b, err = x.g.bundled(); err != nil {
		return err
	}
	convert := func(w io.Writer) error {
		b := bufio.NewWriter(w)
		return errors.Join(write(x, b), b.Flush())
	}
	if x.f.out != "" {
		err = outfile.Write(x.f.out, convert)
	} else {
		err = convert(a.Out)
	}
	if err != nil {
		return err
	}
	a.Next("%s", next)
	return nil
}

func (x *exported) markdown(w io.Writer) error {
	return convert.Markdown(w, x.b, filepath.Base(x.g.file))
}

// traced finds the scenario of a run whose events are needed.
func (x *exported) traced() (experiments.Scenario, error) {
	if x.b.Real() {
		return experiments.Scenario{}, app.Usage(errors.New("a run on real processes has no event trace"), "try: --to md, csv or porcupine")
	}
	return x.g.scenario()
}

func (x *exported) perfetto(w io.Writer) error {
	sc, err := x.traced()
	if err != nil {
		return err
	}
	return convert.Perfetto(w, sc, x.g.plan, x.b.History, x.f.from, x.f.up)
}

// enoughForShiViz is how many events a browser shows within seconds.
const enoughForShiViz = 20_000

func (x *exported) shiviz(w io.Writer) error {
	sc, err := x.traced()
	if err != nil {
		return err
	}
	n, err := convert.ShiViz(w, sc, x.g.plan, x.f.from, x.f.up)
	if n > enoughForShiViz {
		at := ShownAt(x.b.Worst(), x.b.History, x.b.Course.Events)
		x.a.Warn("%s will make ShiViz slow; try --from %d --up-to %d", format.Plural(n, "event"), at-min(at-1, 5000), at)
	}
	return err
}

func (x *exported) porcupine(w io.Writer) error {
	key := x.f.key
	if key < 0 {
		key, _ = x.b.Key()
	}

	err := (&checkers.Checker{}).Picture(w, x.b.History.Keyed(), key)
	if errors.Is(err, checkers.ErrNoPicture) {
		return app.Unknown(fmt.Errorf("no picture of key %d: %w", key, err), "choose another key with --key N, or shrink the plan first")
	}
	if err != nil {
		return app.Usage(err, "choose a key with --key N; only key-value workloads have keys")
	}
	return nil
}

func (x *exported) csv(w io.Writer) error { return convert.CSV(w, x.b.History) }

func (x *exported) bundle(w io.Writer) error {
	if x.g.b == nil {
		sc, err := x.g.scenario()
		if err == nil {
			err = x.b.Tell(sc.Harness(), story.More{})
		}
		if err != nil {
			return app.Unknown(err, "try: "+x.g.again())
		}
	}
	_, err := w.Write(x.b.Text())
	return err
}
