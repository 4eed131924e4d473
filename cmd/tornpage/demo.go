package main

import (
	"github.com/spf13/cobra"

	"tornpage/experiments"
)

func demoCommand(a *app) *cobra.Command {
	var seed uint64
	var verbose bool
	c := &cobra.Command{
		Use:   "demo",
		Short: "Show why full-page writes exist: one workload, one power failure, four settings",
		Args:  exactly(0, "nothing"),
		RunE: func(*cobra.Command, []string) error {
			ok, err := experiments.Demo(a.out, experiments.DemoOptions{Seed: seed, Color: a.colours(), JSON: a.json, Verbose: verbose})
			if err != nil {
				return unknown(err, "try: tornpage demo, without --seed")
			}
			if !ok {
				a.next("tornpage demo, without --seed, for a power failure that shows every kind of damage")
				return ended(exitViolation)
			}
			return nil // the demo ends with what to do next
		},
	}
	c.Flags().Uint64Var(&seed, "seed", experiments.DemoSeed, "seed for the workload and the power failure")
	c.Flags().BoolVarP(&verbose, "verbose", "v", false, "also print each run's recovery, wrong rows, verdicts and replay command")
	return c
}
