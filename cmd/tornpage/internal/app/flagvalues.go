package app

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"tornpage/faults"
	"tornpage/internal/format"
	"tornpage/internal/seedtext"
)

// AcceptPlanUnits lets the numeric flags of c and its subcommands take what plans
// take and what tornpage prints: --until 1,204 or --for 5min.
func AcceptPlanUnits(c *cobra.Command) {
	c.Flags().VisitAll(func(f *pflag.Flag) {
		if f.Name == "seed" && f.Value.Type() == "uint64" {
			f.Value = seedValue{f.Value}
			f.Usage += "; a number or a commit hash"
		}
		switch f.Value.Type() {
		case "int", "int64", "uint64":
			f.Value = translatedValue{f.Value, format.Ungrouped}
		case "duration":
			f.Value = translatedValue{f.Value, goDuration}
			if f.DefValue == "0s" {
				f.DefValue = "0" // which help omits for any type
			}
		}
	})
	for _, sub := range c.Commands() {
		AcceptPlanUnits(sub)
	}
}

// seedValue lets a flag of type uint64 take a commit hash.
type seedValue struct{ pflag.Value }

func (v seedValue) Set(text string) error {
	seed, err := seedtext.Parse(text)
	if err != nil {
		return err
	}
	return v.Value.Set(strconv.FormatUint(seed, 10))
}

// translatedValue rewrites a flag's text before the flag parses it.
type translatedValue struct {
	pflag.Value
	translate func(string) string
}

func (v translatedValue) Set(text string) error { return v.Value.Set(v.translate(text)) }

// goDuration rewrites a plan's duration for time.ParseDuration. Any other text is
// returned unchanged.
func goDuration(text string) string {
	if d, err := faults.ParseDuration(text); err == nil {
		return d.String()
	}
	return text
}

// Exactly is cobra.ExactArgs with a sentence that says what is wanted.
func Exactly(n int, what string) cobra.PositionalArgs {
	return func(c *cobra.Command, args []string) error {
		if len(args) == n {
			return nil
		}
		return Usage(fmt.Errorf("%s: expected %s, got %s", strings.TrimPrefix(c.CommandPath(), c.Root().CommandPath()+" "), what, format.Plural(len(args), "argument")), "try: "+c.CommandPath()+" --help")
	}
}
