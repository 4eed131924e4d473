package runs

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"tornpage/checkers/isolation"
	"tornpage/cmd/tornpage/internal/app"
	"tornpage/experiments/harness/history"
	"tornpage/internal/format"
	"tornpage/internal/outfile"
	"tornpage/internal/pass"
)

// maxHistoryBytes bounds the input of check, which is parsed in memory.
const maxHistoryBytes = 128 << 20

const checkHint = "tornpage check --help lists the formats and flags"

type checkFlags struct {
	level, order, initial, html string
	singleRegister              bool
}

func CheckCommand(a *app.App) *cobra.Command {
	var f checkFlags
	c := &cobra.Command{
		Use:   "check FILE",
		Short: "Check a history from Jepsen or your own test for anomalies",
		Long: `Checks operations on registers (read, write, cas, delete) for linearizability,
or transactions (r, w, append) against an isolation level. FILE may be "-".
The format is detected:

  Jepsen EDN   {:process 0, :type :invoke, :f :cas, :value [1 2]}
  Jepsen text  0 :invoke :txn [[:r :x nil] [:append :y 1]]
  JSON Lines   {"process":0, "type":"invoke", "f":"write", "key":"x", "value":1}
               {"process":0, "f":"read", "value":1, "call":10, "return":25}
  tornpage     begins with "tornpage history 1" or "tornpage transactions 1"

Each invoke is completed by ok, fail (no effect) or info (unknown outcome).

Levels have Elle's names, weakest first:

  read-uncommitted, read-committed, snapshot-isolation, serializable
  the same after "strong-session-" (session order) or "strong-" (real time)
  strict-serializable

Four names differ from Elle's. read-committed and repeatable-read are
PostgreSQL's levels; Elle's are pl-2 and pl-2.99. Those two, snapshot-isolation
and serializable include session order, unless you add --order none.

Exits with 0 if the history is valid, 1 if it is not, 2 if that could not be
decided or no written key was read, and 64 if the file is malformed.`,
		Example: "  tornpage check history.edn --level snapshot-isolation --html anomaly.html",
		Args:    app.Exactly(1, "a history file"),
		RunE:    func(_ *cobra.Command, args []string) error { return checkHistory(a, args[0], f) },
	}
	c.Flags().StringVar(&f.level, "level", "", "isolation `level` of all transactions (default serializable)")
	c.Flags().StringVar(&f.order, "order", "", "`order` that transactions must also respect: none, session or realtime (default: that of the level)")
	c.Flags().StringVar(&f.initial, "initial", "", "`value` of a register before its first write, such as 0 or '\"\"' (default nil)")
	c.Flags().BoolVar(&f.singleRegister, "single-register", false, "take a value of two elements as one value, not as [key value]")
	c.Flags().StringVar(&f.html, "html", "", "draw the counterexample in this `file`")
	return c
}

func readHistory(name string) (_ string, err error) {
	file := os.Stdin
	if name != "-" {
		if file, err = os.Open(name); err != nil {
			return "", err
		}
		defer file.Close()
	}
	var text strings.Builder
	if info, err := file.Stat(); err == nil {
		text.Grow(int(min(info.Size(), maxHistoryBytes)))
	}
	if _, err = io.Copy(&text, io.LimitReader(file, maxHistoryBytes+1)); text.Len() > maxHistoryBytes {
		return "", fmt.Errorf("%s exceeds the limit of %d MiB; record a shorter test", name, maxHistoryBytes>>20)
	}
	return text.String(), err
}

func checkHistory(a *app.App, name string, f checkFlags) error {
	opt, err := history.ParseOptions(f.level, f.order)
	if err != nil {
		return app.Usage(err, checkHint)
	}
	opt.Initial, opt.SingleRegister = f.initial, f.singleRegister
	text, err := readHistory(name)
	if err != nil {
		return app.Usage(err, checkHint)
	}
	stop := spinner(a, "checking")
	r, err := history.Check(text, opt)
	stop()
	if err != nil {
		return app.Usage(fmt.Errorf("%s: %w", name, err), checkHint)
	}
	if !r.Transactions && f.level+f.order != "" {
		r.Warnings = append(r.Warnings, "--level and --order apply only to transactions, and this history has none")
	}
	if err := printHistoryReport(a, name, r); err != nil {
		return err
	}
	if f.html != "" {
		if err := outfile.Write(f.html, func(w io.Writer) error { return r.WriteHTML(w, filepath.Base(name)) }); err != nil {
			return app.Unknown(err, "choose another file with --html")
		}
		a.Next("open %s", app.QuoteFile(f.html))
	}
	return app.Conclude(r.Verdict.Result, r.Gaps)
}

// spinner shows the elapsed seconds of work whose length is unknown.
func spinner(a *app.App, what string) (stop func()) {
	_, done := a.Progress(app.UnknownTotal, what)
	return done
}

type historyJSON struct {
	verdictJSON
	Format         string                 `json:"format"`
	Operations     int                    `json:"operations"`
	Property       string                 `json:"property"`
	Counterexample []history.Operation    `json:"counterexample,omitempty"`
	Dependencies   []isolation.Dependency `json:"dependencies,omitempty"`
	Warnings       []string               `json:"warnings,omitempty"`
	Gaps           pass.Gaps              `json:"inconclusive,omitempty"`
}

func printHistoryReport(a *app.App, name string, r *history.Report) error {
	v, unit := r.Verdict, "operation"
	if a.JSON {
		return a.PrintJSON(historyJSON{
			jsonOfVerdict(v), r.Format, r.Operations, r.Property, r.Counterexample, r.Dependencies, r.Warnings, r.Gaps,
		})
	}
	for _, warning := range r.Warnings {
		a.Warn("%s", warning)
	}
	if r.Transactions {
		unit = "transaction"
	}
	fmt.Fprintf(a.Out, "%s: %s (%s)\n%s: %s\n", name, format.Plural(r.Operations, unit), r.Format, r.Property, a.Verdict(v.Result))
	if v.What != "" {
		fmt.Fprintf(a.Out, "  %s\n", strings.Join(append([]string{v.What}, v.Details...), "\n  "))
	}
	for _, o := range r.Counterexample {
		fmt.Fprintf(a.Out, "  line %d: %s\n", o.Line, o.Text)
	}
	return nil
}
