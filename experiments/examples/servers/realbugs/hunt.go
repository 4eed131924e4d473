package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"tornpage/experiments/simtest/plaingo"
)

// program says where the scenario of a program is, and which release has all fixes.
type program struct {
	name, folder string
	tests        []test
	round        time.Duration // CPU time of one run of all tests
	oldModule    string        // pins the buggy release; the default is a folder named after it

	fixed       string
	fixedModule string // pins the fixed release; the default is the outer module
	toolchain   string // that the fixed release needs
}

// test runs a scenario for a share of each round.
type test struct {
	name  string
	share float64
}

// A scenario has a fixed number of servers, so these programs run theirs with one and with three.
var bothSizes = []test{{"TestWholeAPISingle", 0.25}, {"TestWholeAPICluster", 0.75}}

const longRound, shortRound = 2 * time.Minute, 20 * time.Second

// seedsPerRound is more than any round can run. It is 32 modulo 64, so that every
// other round begins among the seeds that get the largest workloads.
const seedsPerRound = 100_000

var programs = []program{
	{name: "etcd", folder: "etcd", tests: bothSizes, round: longRound, fixed: "v3.7.5"},
	{name: "nats", folder: "nats", tests: bothSizes, round: longRound, fixed: "v2.15.4", fixedModule: "v2.15.4", toolchain: "go1.27.3"},
	{name: "badger", folder: "transactions", tests: []test{{"TestBadger", 1}}, round: shortRound, oldModule: "old", fixed: "v4.9.6"},
	{name: "bbolt", folder: "transactions", tests: []test{{"TestBbolt", 1}}, round: shortRound, oldModule: "old", fixed: "v1.5.1"},
	{name: "buntdb", folder: "transactions", tests: []test{{"TestBuntDB", 1}}, round: shortRound, oldModule: "old", fixed: "v1.4.0"},
}

// release is one version of a program, and the results of its hunt.
type release struct {
	program
	version  string
	plans    int
	cpu      time.Duration
	failures []plaingo.Failure // their CPU counts from the start of the hunt
}

// releases returns the buggy releases and the fixed one of each program.
func releases() (all []*release) {
	for _, p := range programs {
		var versions []string
		for _, b := range bugs {
			if b.program == p.name && b.buggy != "" && !slices.Contains(versions, b.buggy) {
				versions = append(versions, b.buggy)
			}
		}
		for _, version := range append(versions, p.fixed) {
			all = append(all, &release{program: p, version: version})
		}
	}
	return all
}

func (r *release) String() string { return r.name + "@" + r.version }

func (r *release) matches(name string) bool { return name == r.name || name == r.String() }

// needsRound reports whether the hunt goes on.
func (r *release) needsRound(done int) bool {
	spent := time.Duration(done) * r.round
	if r.version == r.fixed {
		return done == 0 || r.round == longRound && spent < *fixedCPU
	}
	for i, b := range bugs {
		if b.program == r.name && b.buggy == r.version && !(*hide && setAside(i)) && len(r.showing(b)) == 0 {
			return spent < *buggyCPU
		}
	}
	return done == 0
}

// hunt reads the stored results of earlier rounds. If run is set, it adds the rounds that are missing.
func (r *release) hunt(run bool) error {
	for round := 0; ; round++ {
		start := r.cpu
		for _, t := range r.tests {
			first := *seed + uint64(round)*seedsPerRound
			file, err := filepath.Abs(filepath.Join(*folder, r.String(), fmt.Sprintf("%s-%d.json", t.name, first)))
			if err != nil {
				return err
			}
			if _, err := os.Stat(file); errors.Is(err, os.ErrNotExist) {
				if !run || t == r.tests[0] && !r.needsRound(round) {
					return nil
				}
				log.Printf("%v: %s, round %d", r, t.name, round+1)
				if err := r.survey(t, first, file); err != nil {
					return err
				}
			}
			if err := r.read(file, t, start); err != nil {
				return err
			}
		}
	}
}

// survey runs one test for its share of a round.
func (r *release) survey(t test, firstSeed uint64, file string) error {
	if err := os.MkdirAll(filepath.Dir(file), 0o777); err != nil {
		return err
	}
	module := r.version
	if r.version == r.fixed {
		module = r.fixedModule
	} else if r.oldModule != "" {
		module = r.oldModule
	}
	c := exec.Command("go", "test", "./"+r.folder, "-count=1", "-timeout=0", "-run=^"+t.name+"$", "-survey.module="+module,
		"-survey.out="+file, fmt.Sprint("-survey.cpu=", time.Duration(t.share*float64(r.round))))
	c.Env = append(c.Environ(), "TORNPAGE_REQUIRE=1", fmt.Sprint("TORNPAGE_SEED=", firstSeed), fmt.Sprint("TORNPAGE_SEEDS=", seedsPerRound))
	if r.version == r.fixed && r.toolchain != "" {
		c.Env = append(c.Env, "GOTOOLCHAIN="+r.toolchain)
	}
	if output, err := c.CombinedOutput(); err != nil {
		return fmt.Errorf("%v: %w\n%s", c, err, output)
	}
	return nil
}

// read adds the result of a test in a round that began at start, and saves its failing plans beside it.
func (r *release) read(file string, t test, start time.Duration) error {
	data, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	var result plaingo.SurveyResult
	if err := json.Unmarshal(data, &result); err != nil {
		return fmt.Errorf("%s: %w", file, err)
	}
	r.plans += result.Plans
	r.cpu += result.CPU
	for _, f := range result.Failures {
		f.CPU = start + time.Duration(float64(f.CPU)/t.share) // as if the tests had run side by side
		r.failures = append(r.failures, f)
		headline, _, _ := strings.Cut(f.Message, "\n")
		name := filepath.Join(filepath.Dir(file), fmt.Sprintf("%s-%d-%s.plan", t.name, f.Seed, f.Strategy))
		if err := os.WriteFile(name, []byte(f.Plan+"# "+headline+"\n"), 0o666); err != nil {
			return err
		}
	}
	return nil
}
