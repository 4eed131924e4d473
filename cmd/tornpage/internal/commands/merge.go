package commands

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/cmd/tornpage/internal/runs"
	"tornpage/experiments/harness/resume"
)

func mergeCommand(a *app.App) *cobra.Command {
	c := &cobra.Command{
		Use:   "merge FILE...",
		Short: "Combine the shards of a hunt, study or claims run",
		Long: `Reads the --resume files of all shards, in any order, and gives the result and exit
code of the same command without --shard. Only failing seeds of a hunt run again,
to be shrunk. Missing, duplicated, mismatched and unfinished shards are named, and
the exit code is then 64. The shards and merge must use the same executable.`,
		Example: `  tornpage hunt local/bank --seeds 1000 --shard 1/2 --resume 1.shard
  tornpage hunt local/bank --seeds 1000 --shard 2/2 --resume 2.shard
  tornpage merge 1.shard 2.shard`,
		Args: func(c *cobra.Command, files []string) error {
			if len(files) > 0 {
				return nil
			}
			return app.Exactly(1, "the --resume file of each shard")(c, files)
		},
		RunE: func(c *cobra.Command, files []string) error { return merge(a, c, files) },
	}
	c.Flags().String("html", "", "study, claims: write an offline report to `FILE`")
	c.Flags().String("svg", "", "study: write the chart of one metric against another to `FILE`")
	c.Flags().String("csv", "", "study: write one row per arm to `FILE`")
	c.Flags().String("benchstat", "", "study: write every run to `FILE` in Go's benchmark format")
	c.Flags().String("plans", "", "study: write the plan of every run to `DIR`")
	c.Flags().String("out", "failures", "hunt: `DIR` for the files of failing runs")
	c.Flags().Int("shrink", runs.ShrinkTries, "hunt: maximum runs spent on shrinking a failing plan")
	return c
}

// merge runs the shards' command again, with a journal that already has every result.
func merge(a *app.App, c *cobra.Command, files []string) error {
	journal, header, err := resume.MergeShards(files...)
	if err != nil {
		return app.Usage(err, "merge needs the finished --resume file of each shard, once")
	}
	if hash, err := app.ExecutableHash(); err != nil {
		return app.Unknown(err, "merge must be able to read this executable")
	} else if hash != header.Executable {
		return app.Usage(fmt.Errorf("the shards were written by executable %q, and this is %q", header.Executable, hash), "merge with the executable that ran them")
	}
	name, args := header.Args[0], header.Args
	foreign := func(arg string) bool { // a file must not choose where output is written
		flag, _, _ := strings.Cut(arg, "=")
		return strings.HasPrefix(arg, "-") && !slices.Contains(app.ResultFlags[name], strings.TrimPrefix(flag, "--"))
	}
	root := New(&app.App{Out: a.Out, Err: a.Err, OutTTY: a.OutTTY, Width: a.Width,
		Env: a.Env, Now: a.Now, Experiments: a.Experiments, Merged: journal})
	target, _, err := root.Find(args[:1])
	if err != nil || app.ResultFlags[name] == nil || slices.ContainsFunc(args, foreign) {
		return app.Usage(fmt.Errorf("%s: %q is not the command of a shard", files[0], args), "run the shards again")
	}
	c.Flags().Visit(func(f *pflag.Flag) {
		if target.Flag(f.Name) == nil || name == "hunt" && f.Name == "csv" {
			err = errors.Join(err, fmt.Errorf("--%s does not apply to merging the shards of %s", f.Name, name))
		}
		args = append(args, "--"+f.Name+"="+f.Value.String())
	})
	if err != nil {
		return app.Usage(err, "try: tornpage merge --help")
	}
	root.SetArgs(args)
	return root.ExecuteContext(c.Context())
}
