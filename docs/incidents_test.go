package docs_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"tornpage/internal/reseed"
)

// incident is one entry of incidents.md: a plan in the folder incidents, and a variant that prevents its symptom.
type incident struct {
	name  string
	fails bool // whether the plan fails a check
	// symptoms are patterns that the plan's output must match. The page quotes the matches.
	// The variant's output must not match the first one.
	symptoms []string

	// variant describes the fix in the plan's comments, which prevents the symptom. If they have none, it is a setting.
	variant string
	// results are patterns that the variant's output must match. The page quotes these too.
	results []string
}

// becauseOf matches the rest of a statement's first line, if that names its causes.
const becauseOf = `[^"]*? because of "[^"]+"((,| and) "[^"]+")*`

const commitStall = `Commits stalled (for|\d+ times)` + becauseOf

// cause matches the line of a failure report.
const cause = `(?P<quoted>cause: .*?) (unproven|note|expected|also|timeline)\b`

var incidentHeader = regexp.MustCompile(`^# .+\n# (https://\S+)\n(# (lesson:|decisive:|fix:|-|\+|outcome:) .+\n)*`)

var incidents = []incident{{
	name: "async-failover", fails: true,
	symptoms: []string{`\d+ asynchronous commits \(spanning \S+\) were lost in a failover`, cause},
	variant:  "standby.sync=on",
	results:  []string{commitStall, `durable-failover: held`},
}, {
	name: "cancelled-wait", fails: true,
	symptoms: []string{`\d+ acknowledged commits? w\w+ lost in a failover`, cause},
	variant:  "the cancel step removed",
	results:  []string{`\d+ writes? timed out`, `durable-failover: held`},
}, {
	name: "torn-by-kill", fails: true,
	symptoms: []string{`db fails to start: checksum mismatch in page \d+`, `Its write to \S+ ends in the middle of page \d+`, cause},
	variant:  "fpw=on",
	results:  []string{`torn by the kill at \S+ and restored from its image in the WAL`},
}, {
	name: "long-fork", fails: true,
	symptoms: []string{`Long fork: the replica db2 and the writer db show two commits in opposite orders`, cause},
	variant:  "streaming.like=strict",
	results:  []string{`consistent-prefix: held`},
}, {
	name:     "slow-restore",
	symptoms: []string{`page read p99 \d{3} ms`, `transaction p99 [\d.]+ m?s`, `waited for fetches of chunks from the snapshot`},
	variant:  "lazy.warmup=tables",
	results:  []string{`page read p99 0\.\d+ ms`, `transaction p99 [\d.]+ ms`},
}, {
	name:     "stale-dns",
	symptoms: []string{`\d{2,} writes of \d clients were refused` + becauseOf, `\d+ reads on the writer failed`},
	variant:  "cluster.ttl=10ms",
	results:  []string{`The writer failed over from db to db2`},
}, {
	name:     "replica-restart",
	symptoms: []string{`the writer's log does not reach back`, `Replica reads stalled` + becauseOf, `replica exited` + becauseOf, `\d+ replica reads failed`},
	variant:  "scenario streaming/register, standby.sync=off and db2 in place of replica",
	results:  []string{`\d+ replica reads failed`},
}, {
	name:     "full-safekeeper",
	symptoms: []string{commitStall, `2 of 3 safekeepers \(sk1 and sk2\) were down`, `sk1 exited` + becauseOf},
	variant:  "restart.delay=50ms",
	results:  []string{`sk1 exited \d+ times` + becauseOf},
}, {
	name:     "lost-arbitrator",
	symptoms: []string{`exactly half of the nodes survive, and the arbitrator did not answer`, commitStall, `\d+ acknowledged commits \([^)]*\) were lost in a recovery`},
	variant:  "ndb.mgm-nodes=2",
	results:  []string{`The other servers acknowledged a write without d1`},
}, {
	name: "stale-cache", fails: true,
	symptoms: []string{`Stale read of key \d+ through proxy1: [^.]+`, cause},
	variant:  "cache.mode=safe and cache.proxies=1",
	results:  []string{`Reads stalled` + becauseOf, `linearizable: held`},
}}

// TestIncidents replays each incident and its variant, and compares the page with their outputs.
// With -rewrite, it finds a new seed for a plan that no longer shows its symptoms.
func TestIncidents(t *testing.T) {
	files, err := filepath.Glob("incidents/*.plan")
	require.NoError(t, err)
	require.Len(t, files, len(incidents), "every plan needs an entry in this test")

	binary := buildCommand(t)
	for _, in := range incidents {
		t.Run(in.name, func(t *testing.T) {
			file := "incidents/" + in.name + ".plan"
			header := incidentHeader.FindStringSubmatch(readText(t, file))
			require.NotNil(t, header, "a plan starts with its title, which the playground shows, and its source")

			var excerpts string
			reseed.File(t, file, func(text string) (shows bool) {
				plan := strings.TrimPrefix(text, header[0])
				excerpts, shows = in.replay(t, binary, plan, applyFix(header[0], plan))
				return shows
			})
			planLink := fmt.Sprintf("[`%s.plan`](incidents/%[1]s.plan):\n", in.name)
			blocks := planLink + "\n```console\n" + excerpts + "```\n"

			page := readText(t, "incidents.md")
			assert.Contains(t, page, "("+header[1]+")", "the page links to the source")
			shown := regexp.MustCompile(regexp.QuoteMeta(planLink) + "(?s)\n```console\n.*?```\n").FindString(page)
			require.NotEmpty(t, shown, "incidents.md has no blocks for this incident")

			const stale = "incidents.md is stale. Run go test ./docs -run TestIncidents -rewrite, and check the text around the output."
			if *rewrite {
				require.NoError(t, os.WriteFile("incidents.md", []byte(strings.Replace(page, shown, blocks, 1)), 0o644))
			} else {
				assert.Equal(t, blocks, shown, stale)
			}
		})
	}
}

// applyFix removes and adds the lines that a plan's header marks with "-" and "+", as the playground's button does.
func applyFix(header, plan string) string {
	var added string
	for line := range strings.Lines(header) {
		if rest, ok := strings.CutPrefix(line, "# - "); ok {
			plan = strings.Replace(plan, rest, "", 1)
		} else if rest, ok := strings.CutPrefix(line, "# + "); ok {
			added += rest
		}
	}
	return regexp.MustCompile(`(?m)^seed .+\n`).ReplaceAllString(plan, "${0}"+added)
}

// replay runs the plan and its variant, and returns the excerpts of their outputs that the page quotes.
// Another seed may show a missing excerpt. But no seed may fail a check that should hold, or defeat the variant.
func (in incident) replay(t *testing.T, binary, plan, fixedPlan string) (excerpts string, shows bool) {
	broken, failed := runPlan(t, binary, plan)
	require.False(t, failed && !in.fails, "the plan must pass its checks:\n%s", broken)
	symptoms, shows := quote(t, broken, in.symptoms)
	if !shows || failed != in.fails {
		return "", false
	}

	var flags []string
	if fixedPlan == plan {
		flags = []string{"--set", in.variant}
	}
	fixed, failed := runPlan(t, binary, fixedPlan, flags...)
	require.False(t, failed, "the variant must pass its checks:\n%s", fixed)
	require.NotRegexp(t, in.symptoms[0], fixed, "%s does not prevent the incident", in.variant)

	results, shows := quote(t, fixed, in.results)
	return symptoms + "# with " + in.variant + "\n" + results, shows
}

// runPlan returns the output of "tornpage run" on one line, so that a pattern can match wrapped text.
// The run must pass or fail a check.
func runPlan(t *testing.T, binary, plan string, flags ...string) (output string, failed bool) {
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "incident.plan"), []byte(plan), 0o600))

	e := example{args: append([]string{"run", "incident.plan"}, flags...)}
	e.line = "tornpage " + strings.Join(e.args, " ")
	stdout, stderr, code := e.execute(t.Context(), t, binary, dir)
	require.Contains(t, []int{0, 1}, code, "exit code of %s\n%s%s", e.line, stdout, stderr)
	return strings.Join(strings.Fields(stdout), " "), code == 1
}

// quote returns the first match of each pattern on a line of its own, if all of them match.
func quote(t *testing.T, output string, patterns []string) (quoted string, found bool) {
	var lines strings.Builder
	for _, pattern := range patterns {
		re := regexp.MustCompile(pattern)
		match := re.FindStringSubmatch(output)
		if match == nil {
			t.Logf("nothing matches %s in: %s", pattern, output)
			return "", false
		}
		fmt.Fprintln(&lines, match[max(0, re.SubexpIndex("quoted"))])
	}
	return lines.String(), true
}

func readText(t *testing.T, name string) string {
	text, err := os.ReadFile(name)
	require.NoError(t, err)
	return strings.ReplaceAll(string(text), "\r\n", "\n")
}
