package app

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"tornpage/experiments/harness/resume"
	"tornpage/internal/program"
)

const MergeHint = "when all shards have finished: tornpage merge FILE..."

// ShardFlag is the value of --shard.
type ShardFlag struct{ resume.Shard }

func (s *ShardFlag) Type() string { return "shard" }

func (s *ShardFlag) Set(text string) (err error) {
	s.Shard, err = resume.ParseShard(text)
	return err
}

func (s *ShardFlag) Add(c *cobra.Command) {
	c.Flags().Var(s, "shard", "run only part `I/N` (I from 1); tornpage merge combines the --resume files")
}

// ResultFlags lists, for each command with --shard, the flags that affect its result.
var ResultFlags = map[string][]string{
	"hunt":   {"seed", "seeds", "set", "no-faults", "strategy"},
	"study":  {"config", "arm", "vary", "axes", "set", "fault", "duration", "warmup", "seed", "seeds", "crashes"},
	"claims": {"short", "seed", "sensitivity"},
}

// ResultArgs returns the command, its arguments and its resultFlags as --NAME=VALUE.
func ResultArgs(c *cobra.Command) []string {
	args := append([]string{c.Name()}, c.Flags().Args()...)
	for _, name := range ResultFlags[c.Name()] {
		f := c.Flag(name)
		if list, ok := f.Value.(pflag.SliceValue); ok {
			for _, value := range list.GetSlice() {
				args = append(args, "--"+name+"="+value)
			}
		} else if value := f.Value.String(); value != f.DefValue || f.Value.Type() == "bool" {
			args = append(args, "--"+name+"="+value)
		}
	}
	return args
}

// CommandLine formats the resultArgs of a command without boolean flags for a shell.
func CommandLine(args []string) string {
	line := program.Command()
	for _, arg := range args {
		for _, word := range strings.SplitN(arg, "=", 2) {
			line += " " + Quote(word)
		}
	}
	return line
}

// JournalFor returns the journal of a study or of claims, or nil if there is none.
func (a *App) JournalFor(c *cobra.Command, shard ShardFlag, file, job string) (*resume.Journal, error) {
	if a.Merged != nil {
		return a.Merged, nil
	} else if shard.Count == 0 {
		return OpenJournal(file, job)
	} else if file == "" {
		return nil, Usage(errors.New("--shard needs a file for its results"), "add --resume FILE, with a different file for each shard")
	}
	for _, name := range []string{"html", "svg", "csv", "benchstat", "plans"} {
		if c.Flags().Changed(name) {
			return nil, Usage(fmt.Errorf("--%s needs the results of all shards", name), "give it to tornpage merge instead")
		}
	}
	return OpenShard(c, shard, file)
}

func OpenShard(c *cobra.Command, shard ShardFlag, file string) (*resume.Journal, error) {
	hash, err := ExecutableHash()
	if err != nil {
		return nil, Unknown(err, "--shard must be able to read this executable")
	}
	journal, err := resume.OpenShard(file, resume.ShardHeader{Shard: shard.Shard, Args: ResultArgs(c), Executable: hash})
	if _, isIO := errors.AsType[*fs.PathError](err); isIO {
		return nil, Unknown(fmt.Errorf("--resume: %w", err), "choose another file with --resume")
	}
	if err != nil {
		return nil, Usage(fmt.Errorf("--resume: %w", err), "each shard needs a file of its own")
	}
	return journal, nil
}

// FinishShard closes the journal of a shard whose work ended with err.
func (a *App) FinishShard(shard ShardFlag, journal *resume.Journal, err error) error {
	if err == nil {
		err = journal.FinishShard()
	}
	if err = errors.Join(err, journal.Close()); err != nil {
		return Unknown(fmt.Errorf("shard %v did not finish: %w", shard, err), "finished runs are kept; continue with the same command")
	}
	if a.JSON {
		return a.PrintJSON(map[string]string{"finished_shard": shard.String()})
	}
	fmt.Fprintf(a.Out, "shard %v finished\n", shard)
	a.Next(MergeHint)
	return nil
}
