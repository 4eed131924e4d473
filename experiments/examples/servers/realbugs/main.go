// Command realbugs measures how many published bugs generated plans find in unmodified releases.
// Run it in the folder above, which has the scenarios:
//
//	go run ./realbugs [flags] [PROGRAM | PROGRAM@RELEASE]...
//
// It hunts in the named releases, or in all, and prints the CPU time to each bug's first failure.
// README.md explains the method.
package main

import (
	"flag"
	"fmt"
	"log"
	"os"
	"slices"
	"time"
)

var (
	buggyCPU = flag.Duration("cpu", 10*time.Minute, "CPU `time` for each buggy release; its hunt ends once all its bugs are found")
	fixedCPU = flag.Duration("fixed-cpu", 20*time.Minute, "CPU `time` for the fixed releases of etcd and NATS; others get one round")
	seed     = flag.Uint64("seed", 1, "first `seed`")
	folder   = flag.String("dir", "", "keep results and failing plans in this `folder`, and reuse the results that it has")
	hide     = flag.Bool("hide-set-aside", false, "show nothing about the bugs that are set aside; use this while changing a scenario")
	minimum  = flag.Int("min", 0, "exit with status 1 if fewer than this `number` of bugs count")
)

func main() {
	log.SetFlags(0)
	flag.Parse()
	all := releases()
	for _, name := range flag.Args() {
		if !slices.ContainsFunc(all, func(r *release) bool { return r.matches(name) }) {
			log.Fatalf("No release matches %q. Available: %v", name, all)
		}
	}
	if _, err := os.Stat("realbugs"); err != nil {
		log.Fatal("Run this command in experiments/examples/servers.")
	}
	if *folder == "" {
		temporary, err := os.MkdirTemp("", "realbugs")
		if err != nil {
			log.Fatal(err)
		}
		*folder = temporary
	}
	for _, r := range all {
		if err := r.hunt(flag.NArg() == 0 || slices.ContainsFunc(flag.Args(), r.matches)); err != nil {
			log.Fatalf("%v: %v", r, err)
		}
	}
	found := printScores(os.Stdout, all)
	fmt.Printf("Failing plans are in %s\n", *folder)
	if found < *minimum {
		log.Fatalf("Only %d bugs count, instead of at least %d.", found, *minimum)
	}
}
