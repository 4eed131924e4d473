package measure

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/spf13/cobra"

	"tornpage/checkers"
	"tornpage/cmd/tornpage/internal/app"
	"tornpage/experiments"
	"tornpage/experiments/scenario"
	"tornpage/experiments/study"
	"tornpage/experiments/study/report/render"
	"tornpage/faults"
	"tornpage/internal/filecache"
	"tornpage/internal/format"
	"tornpage/internal/outfile"
	"tornpage/internal/tempfile"
)

// studyOptions holds the flags of the study command.
type studyOptions struct {
	study.Study
	vary, arms, set, faults          []string
	duration, warmup, memory         string
	diskMemory, crashes              string
	clearCache, verbose              bool
	jobs                             int
	csv, html, svg, benchstat, plans string
	resume                           string
	shard                            app.ShardFlag
	config                           app.ConfigFlag
}

func StudyCommand(a *app.App) *cobra.Command {
	var o studyOptions
	c := &cobra.Command{
		Use:   "study SCENARIO",
		Short: "Compare the speed, WAL volume and risk of settings or designs",
		Long: `Runs every combination of the varied settings (an arm) with the same seeds, at
calibrated costs, or the arms that --arm lists. Prints the answer, and a table
with a verdict for each arm: safe, loses data, refuses to start, or not tested.
A plan that replays the damage goes to failures/. --verbose adds latencies, costs
and bottlenecks, each with a 95% confidence interval. --svg draws the trade-off.

Without --duration, the server's data, memory and checkpoint cycle are scaled down
together, and whole cycles are measured once the tables are in their steady state.
Further runs show whether the answer depends on what the study had to assume.

With a --config file from "tornpage calibrate", the study first compares a
simulation of that server with what was observed.

--estimate answers for data that is too large to simulate. It prints its own error
against simulations of three smaller sizes.

"tornpage list SCENARIO" shows the settings; design, workload and protection
(fpw, compressed-fpw, double-write, none) can be varied too.
Bulk loads are cached between invocations. TORNPAGE_LOAD_CACHE names another
directory or is "off", and TORNPAGE_LOAD_CACHE_SIZE replaces the limit of 32GiB.
Ctrl-C prints what has finished, and --resume continues from there.

Exit codes: 0 finished, 1 a check failed in a run without torn pages,
2 interrupted or inconclusive, 64 refused.`,
		Example: `  tornpage study local/tpcc --vary fpw=on,off --vary checkpoint.time=1s,10s,60s --seeds 5 --html fpw.html
  tornpage study local/tpcb --config cloud-gp3 --vary fpw=on,off
  tornpage study local/tpcb --arm 'stock:' --arm 'lz4: wal_compression=lz4' --arm 'off: fpw=off' --svg fpw.svg
  tornpage study local/sysbench --config hardware.conf --config postgresql.conf --vary fpw=on,off
  tornpage study quorum/tpcb --vary quorum.scheme=4/6,3/3 --fault 'at 2s for 1s zone b down'
  tornpage study local/sysbench --vary design=local,mirrored,quorum --vary clients=8,64,512
  tornpage study local/tpcb --vary fpw=on,off --vary checksums=on,off --crashes 100
  tornpage study local/tpcb --set keys=1000000000 --vary wal_compression=off,lz4 --estimate`,
		Args: func(c *cobra.Command, args []string) error {
			if o.clearCache {
				return app.Exactly(0, "no scenario with --clear-cache")(c, args)
			}
			return app.Exactly(1, "a scenario")(c, args)
		},
		RunE: func(c *cobra.Command, args []string) error {
			if o.clearCache {
				return clearLoadCache(a)
			}
			return o.run(a, c, args[0])
		},
	}
	o.addFlags(c)
	return c
}

func (o *studyOptions) run(a *app.App, c *cobra.Command, scenario string) error {
	if a.Merged != nil { // nothing runs, so a small machine can merge a large study
		o.memory, o.diskMemory = "100000000GiB", "1000000GiB"
	}
	opt, err := o.parse(a, scenario)
	if err != nil {
		return err
	}
	if opt.Journal, err = a.JournalFor(c, o.shard, o.resume, "study"); err != nil {
		return err
	}
	return runStudy(c.Context(), a, o, opt, app.CommandLine(app.ResultArgs(c)))
}

func clearLoadCache(a *app.App) error {
	dir := a.LoadCacheDir()
	if dir == "" {
		return app.Usage(errors.New("the cache of bulk loads is off"), "set TORNPAGE_LOAD_CACHE to the directory to clear")
	}
	count, bytes, err := filecache.Cache{Dir: dir}.Clear()
	if err != nil {
		return app.Unknown(err, "stop the studies that are running, and try again")
	} else if a.JSON {
		return a.PrintJSON(map[string]int64{"removed": int64(count), "bytes": bytes})
	}
	fmt.Fprintf(a.Out, "Removed %s (%s MiB) from %s\n", format.Plural(count, "cached bulk load"), format.Count(int(bytes>>20)), dir)
	return nil
}

func (o *studyOptions) addFlags(c *cobra.Command) {
	f := c.Flags()
	f.StringArrayVar(&o.vary, "vary", nil, "compare the values of a setting, as `KEY=A,B,...`; repeatable")
	f.StringArrayVar(&o.arms, "arm", nil, "compare an option with settings of its own, as `'NAME: KEY=VALUE ...'`; repeatable")
	f.StringArrayVar(&o.set, "set", nil, "fix a setting in all arms, as `KEY=VALUE`; repeatable")
	f.StringArrayVar(&o.faults, "fault", nil, "inject a plan `STEP`, timed from the start of the measurement window; repeatable")
	f.IntVar(&o.Seeds, "seeds", study.DefaultSeeds, "runs per arm")
	f.Uint64Var(&o.FirstSeed, "seed", 1, "first seed")
	f.StringVar(&o.crashes, "crashes", "", "cut the power `N` times per arm and count the outcomes; 0 skips this (default: 20 if an arm weakens a safeguard)")
	f.BoolVar(&o.Estimate, "estimate", false, "predict throughput and WAL volume with an analytic model, at any data size")
	f.BoolVar(&o.SkipAlternatives, "no-alternatives", false, "skip the runs that show whether the answer depends on what the study assumed")
	f.StringVar(&o.duration, "duration", "", "simulated `TIME` to measure in each run, at full size (default: all faults, or whole checkpoint cycles)")
	f.StringVar(&o.warmup, "warmup", "", "simulated `TIME` to run before measuring (default: until the tables are in their steady state)")
	f.IntVarP(&o.jobs, "jobs", "j", runtime.GOMAXPROCS(0), "concurrent runs; changes no result")
	f.StringVar(&o.memory, "memory", "", "`SIZE` of memory for all concurrent runs (default: 1.5GiB per job, more if one run needs it)")
	f.StringVar(&o.diskMemory, "disk-memory", "512MiB", "`SIZE` of each run's simulated disks to keep in memory; the rest goes to a temporary file")
	f.BoolVar(&o.clearCache, "clear-cache", false, "remove the cached bulk loads, and run nothing")
	f.BoolVarP(&o.verbose, "verbose", "v", false, "print every table and note, instead of one screen")
	f.StringVar(&o.csv, "csv", "", "write one row per arm to `FILE`")
	f.StringVar(&o.html, "html", "", "write an offline report with charts to `FILE`")
	f.StringVar(&o.svg, "svg", "", "write the chart of one metric against another to `FILE`")
	f.StringSliceVar(&o.Axes, "axes", nil, "the metrics of that chart, as `X,Y` (default WAL,recovery)")
	f.StringVar(&o.benchstat, "benchstat", "", "write every run to `FILE` in Go's benchmark format")
	f.StringVar(&o.plans, "plans", "", "write the plan of every run and failed crash trial to `DIR`, for replay")
	f.StringVar(&o.resume, "resume", "", "store finished runs in `FILE`, and reuse those already there")
	o.config.Add(c)
	o.shard.Add(c)
}

// parse completes o.Study from the flags and checks it, without running anything.
func (o *studyOptions) parse(a *app.App, scenario string) (opt study.Options, err error) {
	const help = "try: tornpage study --help"
	if o.Scenario, err = experiments.Find(scenario); err != nil {
		return opt, app.Usage(err, "try: tornpage list")
	}
	if o.Seeds < 1 || o.jobs < 1 {
		return opt, app.Usage(errors.New("--seeds and --jobs must be at least 1"), help)
	}
	if err := cmp.Or(o.parseCrashes(), o.parseSettings()); err != nil {
		return opt, app.Usage(err, help)
	}
	if err := o.applyConfig(a); err != nil {
		return opt, app.Usage(err, help)
	}
	if o.Server, err = o.config.Server(); err != nil {
		return opt, app.Usage(err, "correct the file, or write it again with tornpage calibrate")
	}
	o.VoidedBy = o.config.Unsafe()
	o.measureTimeouts()
	if o.Faults, err = study.ParseFaults(o.faults...); err != nil {
		return opt, app.Usage(err, "for the kinds of faults: tornpage list")
	}
	opt = study.Options{Workers: o.jobs, Shard: o.shard.Shard}
	if o.memory != "" {
		if opt.Memory, err = faults.ParseBytes(o.memory); err != nil || opt.Memory <= 0 {
			return opt, app.Usage(fmt.Errorf("--memory %q: expected a size such as 8GiB", o.memory), help)
		}
	}
	if opt.DiskMemory, err = faults.ParseBytes(o.diskMemory); err != nil || opt.DiskMemory <= 0 {
		return opt, app.Usage(fmt.Errorf("--disk-memory %q: expected a size such as 2GiB", o.diskMemory), help)
	}
	if opt.Datasets, err = a.Datasets(); err != nil {
		return opt, err
	}
	if o.Estimate && o.shard.Count > 0 {
		return opt, app.Usage(errors.New("an estimate cannot be divided into shards"), "leave out --shard")
	}
	return opt, o.check(a, opt)
}

// check refuses a study that cannot run.
func (o *studyOptions) check(a *app.App, opt study.Options) error {
	disk, err := o.DiskSpace(opt)
	if err != nil {
		return o.refuse(err, opt)
	}
	if disk >= 1<<30 {
		fmt.Fprintf(a.Err, "This study needs up to %.1f GiB of temporary disk space in %s.\n", float64(disk)/(1<<30), tempfile.Dir())
	}
	return nil
}

// refuse explains why a study cannot run, and suggests --estimate if that would.
func (o *studyOptions) refuse(err error, opt study.Options) error {
	err = o.config.Explain(err, o.Settings)
	estimate := o.Study
	estimate.Estimate = true
	estimable := estimate.Check(opt) == nil
	_, tooLarge := errors.AsType[*study.MemoryError](err)
	const smaller = "use less data, a smaller buffer pool or a shorter --duration, or raise --memory"
	switch {
	case errors.Is(err, study.ErrDiskSpace) && estimable:
		return app.Usage(err, "add --estimate, which answers at any size; or raise --disk-memory, "+app.MoreDiskHint)
	case errors.Is(err, study.ErrDiskSpace):
		return app.Usage(err, "raise --disk-memory, "+app.MoreDiskHint)
	case tooLarge && estimable:
		return app.Usage(err, "add --estimate, which answers at any size; or "+smaller)
	case tooLarge:
		return app.Usage(err, smaller)
	case estimable:
		return app.Usage(err, "add --estimate, which answers at any size")
	}
	return app.Usage(err, "for settings and fault targets: tornpage list "+o.Scenario.Name)
}

// parseCrashes reads a flag that is text, because leaving it out differs from every number.
func (o *studyOptions) parseCrashes() error {
	if o.crashes == "" {
		o.Crashes = study.AutoCrashes
		return nil
	}
	n, err := strconv.Atoi(o.crashes)
	if err != nil {
		return fmt.Errorf("--crashes %q: expected a number such as 20", o.crashes)
	}
	o.Crashes = cmp.Or(n, study.NoCrashes)
	return nil
}

func (o *studyOptions) parseSettings() error {
	for _, text := range o.vary {
		key, list, ok := strings.Cut(text, "=")
		if !ok {
			return fmt.Errorf("--vary %q: expected KEY=A,B,... such as fpw=on,off", text)
		}
		values := strings.Split(list, ",")
		for i := range values {
			values[i] = strings.TrimSpace(values[i])
		}
		o.Factors = append(o.Factors, study.Vary(strings.TrimSpace(key), values...))
	}
	settings, err := app.ParseSettings(o.set)
	if err != nil {
		return err
	}
	o.Settings = append(o.Settings, settings...)
	window := []faults.KV{{Key: "duration", Value: o.duration}, {Key: "warmup", Value: o.warmup}}
	o.Settings = append(o.Settings, slices.DeleteFunc(window, func(kv faults.KV) bool { return kv.Value == "" })...)
	return nil
}

func runStudy(ctx context.Context, a *app.App, o *studyOptions, opt study.Options, command string) error {
	defer spare(a)()
	_, runs := o.shard.Range(uint64(o.Runs()))
	step, done := a.Progress(runs, "study")
	finished := 0
	opt.Done = func(string) { finished++; step() }
	result, err := o.Run(ctx, opt)
	done()
	if o.shard.Count > 0 {
		return a.FinishShard(o.shard, opt.Journal, err)
	}
	err = errors.Join(err, opt.Journal.Close())
	if refusal, refused := errors.AsType[scenario.InputError](err); refused { // results of wrong input mean nothing
		return app.Usage(refusal, "correct that and run the study again")
	}
	if result == nil && ctx.Err() == nil { // only the surveys showed how far the server can be scaled down
		return o.refuse(err, opt)
	}
	var replayable string
	if finished > 0 && result != nil {
		if refusal := o.checkTimeouts(result); refusal != nil {
			return app.Usage(refusal, "the study's results would be wrong for that server, so none are shown")
		}
		replayable = o.saveEvidence(a, result)
		if err := errors.Join(o.writeFiles(result, command), showStudyResult(a, result, o.verbose)); err != nil {
			return err
		}
	}
	switch {
	case err != nil && ctx.Err() != nil:
		return studyInterrupted(o, finished)
	case err != nil:
		return cmp.Or[error](app.TempFileFailure(err), app.Unknown(err, "to reproduce: "+command))
	case result.Failed():
		a.Next("%s --plans plans, then tornpage replay on the failed run's plan", command)
		return app.Ended(app.ExitViolation)
	case len(result.Gaps) > 0:
		return app.Conclude(checkers.Holds, result.Gaps)
	case replayable != "" && o.html == "":
		a.Next("tornpage replay %s, or add --verbose", app.QuoteFile(replayable))
	case o.html != "":
		a.Next("open %s", app.QuoteFile(o.html))
	case o.verbose || a.JSON:
		a.Next("add --html study.html for charts, or --plans DIR to replay a run")
	default:
		a.Next("add --verbose for more, or --html study.html")
	}
	return nil
}

func studyInterrupted(o *studyOptions, finished int) error {
	err := fmt.Errorf("interrupted after %d of %s", finished, format.Plural(o.Runs(), "run"))
	if o.resume == "" {
		return app.Unknown(err, "to be able to continue next time, add --resume FILE")
	}
	return app.Unknown(err, "finished runs are kept in "+app.QuoteFile(o.resume)+"; run the same command again to continue")
}

func (o *studyOptions) writeFiles(r *study.Result, command string) (err error) {
	write := func(name string, content func(io.Writer) error) {
		if name != "" {
			err = errors.Join(err, outfile.Write(name, content))
		}
	}
	write(o.csv, r.WriteCSV)
	write(o.benchstat, r.WriteBenchstat)
	write(o.html, func(w io.Writer) error { return render.Write(w, r.Page(command)) })
	if o.plans != "" {
		err = errors.Join(err, writeStudyPlans(o.plans, r))
	}
	write(o.svg, func(w io.Writer) error {
		chart, err := r.TradeOffChart()
		if err == nil {
			_, err = io.WriteString(w, string(render.ScatterSVG(chart)))
		}
		return err
	})
	if err != nil {
		return app.Unknown(err, "choose another place for the output, or other --axes for a chart")
	}
	return nil
}

// saveEvidence saves the plan of each verdict that has one, and returns the first file.
func (o *studyOptions) saveEvidence(a *app.App, r *study.Result) (first string) {
	for _, arm := range r.Arms {
		if arm.Verdict.Plan == "" {
			continue
		}

		name := strings.Join(strings.FieldsFunc(arm.Name, func(c rune) bool { return !unicode.IsLetter(c) && !unicode.IsDigit(c) }), "-")
		stem, err := outfile.WriteFailure(filepath.Join(cmp.Or(o.plans, "failures"), fmt.Sprintf("study-%.60s", name)), outfile.Text(arm.Verdict.Plan), nil, nil)
		if err != nil {
			a.Warn("the plan of %s was not saved: %v; --plans DIR chooses another place", arm.Name, err)
			continue
		}
		arm.Verdict.PlanFile = stem + ".plan"
		first = cmp.Or(first, arm.Verdict.PlanFile)
	}
	return first
}

// writeStudyPlans writes armA-seedS.plan for each point, and armA-crashS.plan for each failed crash
// trial. Arms are numbered from 1, in the order of the table. An
// estimate has checkN.plan for each of its checks in place of points. A name that another file has gets a suffix.
func writeStudyPlans(dir string, r *study.Result) (err error) {
	save := func(name, plan string) {
		if err == nil {
			_, err = outfile.WriteFailure(filepath.Join(dir, name), outfile.Text(plan), nil, nil)
		}
	}

	if r.Estimate != nil {
		for i, c := range r.Estimate.Checks {
			save(fmt.Sprintf("check%d", i+1), c.Plan)
		}
	}
	for i, arm := range r.Arms {
		write := func(kind string, t study.Trial) { save(fmt.Sprintf("arm%d-%s%d", i+1, kind, t.Seed), t.Plan) }
		for _, p := range arm.Points {
			if r.Estimate == nil {
				write("seed", p.Trial)
			}
		}
		if arm.Risk != nil {
			for _, t := range arm.Risk.Failures {
				write("crash", t)
			}
		}
	}
	return err
}
