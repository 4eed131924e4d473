package main

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/cmd/tornpage/internal/guarantees/postgres"
	"tornpage/faults/zoo"
	"tornpage/internal/testtier"
)

// guaranteeTable is the JSON of the command guarantees.
type guaranteeTable struct {
	Rows []struct {
		Design, Settings string
		Cells            []struct {
			Guarantee, Result, Reason string
			Declared                  bool
			Runs, Judged              int
			Notes                     []struct{ Text string }
			Real                      struct{ Confirms bool } `json:"real_server"`
			Violation                 struct {
				Check    string
				PlanFile string `json:"plan_file"`
			}
		}
	}
}

// checkGuarantees requires evidence for each declared guarantee, and a plan that breaks each of the others.
func checkGuarantees(t *testing.T, args string) {
	t.Chdir(t.TempDir())
	stdout, _ := expectExit(t, app.ExitClean, "guarantees --json "+args)
	var table guaranteeTable
	require.NoError(t, json.Unmarshal([]byte(stdout), &table))
	require.NotEmpty(t, table.Rows)

	for _, row := range table.Rows {
		for _, c := range row.Cells {
			name := strings.Join([]string{row.Design, row.Settings, c.Guarantee}, " ")
			switch {
			case c.Result == "n/a":
				assert.NotEmpty(t, c.Reason, name)
			case c.Declared:
				assert.Equal(t, "held", c.Result, name)
				assert.Positive(t, c.Runs*c.Judged, name)
			case assert.Equal(t, "broken", c.Result, name):
				replayed, _ := expectExit(t, app.ExitViolation, "replay "+c.Violation.PlanFile)
				assert.Contains(t, replayed, "(hash equal)", name)
				assert.Contains(t, replayed, c.Guarantee+": broken, see the check "+c.Violation.Check, name)
			}
		}
	}
}

func TestGuaranteesOfOneDesign(t *testing.T) {
	design := testtier.Pick("local --set synchronous-commit=off", "streaming --set standby.sync=off --set standby.promote=on")
	checkGuarantees(t, design+" --seeds 4 --shrink 0")
}

// TestGuaranteesAgreeWithPostgres compares each cell of PostgreSQL's rows with the stored trials of a real server.
func TestGuaranteesAgreeWithPostgres(t *testing.T) {
	testtier.FullOnly(t)
	t.Chdir(t.TempDir())
	for _, level := range []string{"async", "off", "local", "remote_write", "on", "remote_apply"} {
		setting := "synchronous-commit=" + level
		if level == "async" {
			setting = "standby.sync=off"
		}
		stdout, _ := expectExit(t, app.ExitClean,
			"guarantees streaming --set streaming.like=postgres --set standby.promote=on --set "+setting+" --seeds 4 --shrink 0 --json")
		var table guaranteeTable
		require.NoError(t, json.Unmarshal([]byte(stdout), &table))

		for _, c := range table.Rows[0].Cells {
			name := level + " " + c.Guarantee
			trials, realCauses := postgres.Measured().Cell(level, c.Guarantee)
			require.Positive(t, trials, name)
			needsPowerFailure := c.Guarantee == "durable-crash" && len(realCauses) == 0
			assert.Equal(t, !needsPowerFailure, c.Real.Confirms, name)
			if len(realCauses) == 0 {
				assert.Equal(t, "held", c.Result, name)
				continue
			}
			if !assert.Equal(t, "broken", c.Result, name) {
				continue
			}

			// The real server was not tested with power failures, so a cell that needs the standby's must say so.
			plan := fileText(t, c.Violation.PlanFile)
			if cause := causeOf(plan); !slices.Contains(realCauses, cause) {
				assert.Contains(t, plan, "power-off db2-m", "%s needs %s here, but %s on the real server", name, cause, realCauses)
				assert.Contains(t, fmt.Sprint(c.Notes), "loses power", name)
			}
		}
	}
}

// causeOf returns the most specific event of a plan.
func causeOf(plan string) postgres.Cause {
	switch {
	case strings.Contains(plan, "cancel db"):
		return postgres.CancelledWait
	case regexp.MustCompile(`(kill db|power-off db-m)\n`).MatchString(plan):
		return postgres.WriterCrash
	case regexp.MustCompile(`(kill|power-off) db2`).MatchString(plan):
		return postgres.ReplicaRestart
	}
	return postgres.NoCrash
}

func TestGuaranteesCarryTheirNotes(t *testing.T) {
	t.Chdir(t.TempDir())
	const command, note = "guarantees mirrored --seeds 3 --shrink 0 ", "RDS Multi-AZ does fail over."
	text, _ := expectExit(t, app.ExitClean, command+"--html table.html")
	asJSON, _ := expectExit(t, app.ExitClean, command+"--json")

	for _, output := range []string{text, asJSON, fileText(t, "table.html")} {
		require.Contains(t, output, note)
		require.Contains(t, output, "own variant")
	}
	require.Regexp(t, `(?s)n/a.*\[3\].*\n\[3\] `+note, text)
}

func TestLargeSectorsAreNoGuaranteeAgainstKills(t *testing.T) {
	testtier.FullOnly(t)
	t.Chdir(t.TempDir())
	const command = "guarantees local --seeds 4 --shrink 0 --set disk.sector=8KiB --set fpw=off"
	unprotected, _ := expectExit(t, app.ExitClean, command)
	require.Regexp(t, `durable-crash +broken`, unprotected)

	atomic, _ := expectExit(t, app.ExitClean, command+" --set kill.torn-writes=off")
	require.Regexp(t, `durable-crash +held`, atomic)
}

func TestKeptDataStalls(t *testing.T) {
	testtier.FullOnly(t)
	t.Chdir(t.TempDir())
	stdout, _ := expectExit(t, app.ExitClean, "guarantees streaming --set streaming.like=strict --set standby.rebuild=off --seeds 6 --shrink 0")
	require.Regexp(t, `durable-disk-loss +stalls`, stdout)
}

// In seed 900030, a torn page stops the server before it has acknowledged a write.
func TestUnprotectedPagesAreNoOtherFailure(t *testing.T) {
	testtier.FullOnly(t)
	t.Chdir(t.TempDir())
	expectExit(t, app.ExitClean, "guarantees local --set fpw=off --set checksums=on --seed 900029 --seeds 2 --shrink 0")
}

func TestGuaranteesOfAllDesigns(t *testing.T) {
	testtier.FullOnly(t)
	checkGuarantees(t, "--seeds 8 --shrink 0")
}

func TestGuaranteesLinkToReports(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.Mkdir("site", 0o755))
	expectExit(t, app.ExitClean, "guarantees local --set synchronous_commit=off --seeds 2 --shrink 0 --html site/table.html --out a#b")

	links := regexp.MustCompile(`<a href="([^"]+)"><b>broken`).FindAllStringSubmatch(fileText(t, "site/table.html"), -1)
	require.Len(t, links, 3)
	for _, link := range links {
		report := fileText(t, filepath.Join("site", strings.ReplaceAll(link[1], "%23", "#")))
		require.Contains(t, report, `<header class="broken">`)
	}
}

func TestDemandsThatCannotBeChecked(t *testing.T) {
	t.Chdir(t.TempDir())
	for line, message := range map[string]string{
		"run local/register --set demand=linearisable":                       `did you mean "linearizable"`,
		"run local/register --set demand=read-your-writes":                   "no replica serves reads",
		"run local/bank --set synchronous-commit=off":                        "demand=durable-crash",
		"run streaming/bank --set standby.sync=off --set standby.promote=on": "demand=durable-failover",
		"run local/register --set synchronous-commit=off --real":             "leave out --real",
		"run quorum/mixed --set demand=read-your-writes":                     "use the workload register",
		"guarantees quorom":                          `did you mean "quorum"`,
		"guarantees local --set demand=linearizable": "leave that setting out",
	} {
		_, stderr := expectExit(t, app.ExitUsage, line)
		assert.Contains(t, stderr, message, line)
	}

	stdout, _ := expectExit(t, app.ExitUnknown, "run local/bank --no-faults --set ops=8 --set demand=linearizable")
	assert.Contains(t, stdout, "demand=linearizable was not tested")
}

func TestHuntsDrawNoSettingsThatContradictADemand(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, hunt := range []string{
		"streaming/register --set synchronous-commit=remote_apply --set demand=read-your-writes",
		"streaming/register --set demand=durable-failover",
		"streaming/bank --set standby.promote=on",
		"ndb/register --set demand=durable-failover",
	} {
		// So few seeds may have no failover, but none of them may fail or be refused.
		stdout, stderr, _ := call(strings.Fields("hunt " + hunt + " --strategy correlated --seeds 5 --set ops=20")...)
		require.Regexp(t, `^\S+ 5 seeds from 1, (clean|inconclusive \(demand=durable-failover was not tested\)): `, stdout, stderr)
	}
}

func TestFailoverBeforeAnyCommitTestsNothing(t *testing.T) {
	withPlan(t, "tornpage plan 1\nscenario failover/register\nconfig demand=durable-failover\nseed 1\nat 1ms for 300ms kill db\n")
	stdout, _ := expectExit(t, app.ExitUnknown, "run mine.plan")
	require.Contains(t, stdout, "durable-failover: not tested")
}

func TestDemandedDurabilityOfOtherWorkloads(t *testing.T) {
	withPlan(t, "tornpage plan 1\nscenario ndb/bank ops=60 think=0s\nseed 1\nat 1ms quiet\n")
	allowed, _ := expectExit(t, app.ExitClean, "run mine.plan")
	require.Regexp(t, `\d+ acknowledged commits? .*(was|were) lost`, allowed)

	demanded, _ := expectExit(t, app.ExitViolation, "run mine.plan --set demand=durable-crash")
	require.Contains(t, demanded, "durable-crash: broken")
}

// TestPlantedBugsBreakGuarantees compiles the program once for each bug.
func TestPlantedBugsBreakGuarantees(t *testing.T) {
	testtier.FullOnly(t)
	root, err := filepath.Abs("../..")
	require.NoError(t, err)

	for name, bug := range map[string]struct {
		file           string
		edits          []string // pairs of old and new text
		design, broken string
	}{
		"a commit behind another is acknowledged without a flush": {
			"engine/txn/queue.go",
			[]string{"\tif c.done || q.failed != nil {\n", "\tif q.head != c {\n\t\tq.publish(c.LSN)\n\t}\n\tif c.done || q.failed != nil {\n"},
			"local --set fpw=on", "durable-crash",
		},
		"a replica's read view moves before the WAL is applied": {
			"engine/replica/apply.go",
			[]string{
				"\t\ts.Lag += uint64(b.Records[i].Len)\n\t}\n", "\t\ts.Lag += uint64(b.Records[i].Len)\n\t\t_ = r.eng.Applied(&b.Records[i])\n\t}\n\tr.m.Sleep(time.Millisecond)\n",
				"\t\terr = r.eng.Applied(rec)\n", "",
			},
			"remote", "consistent-prefix",
		},
	} {
		t.Run(name, func(t *testing.T) {
			source := fileText(t, filepath.Join(root, bug.file))
			for i := 0; i < len(bug.edits); i += 2 {
				require.Contains(t, source, bug.edits[i])
			}

			dir := t.TempDir()
			overlay := map[string]string{bug.file: strings.NewReplacer(bug.edits...).Replace(source)}
			require.NoError(t, zoo.Go(t.Context(), root, dir, overlay, "build", "-o", filepath.Join(dir, "planted.exe"), "./cmd/tornpage"))

			t.Chdir(dir)
			out := runProgram(t, app.ExitViolation, "./planted.exe guarantees --shrink 0 "+bug.design)
			require.Regexp(t, bug.broken+` +FAILED`, out)
		})
	}
}
