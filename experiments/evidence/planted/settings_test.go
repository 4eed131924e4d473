package planted

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/faults"
	"tornpage/faults/zoo"
	"tornpage/internal/reseed"
	"tornpage/internal/testtier"
)

// plant returns a program that has some bugs.
func plant(t *testing.T, names ...string) string {
	testtier.FullOnly(t)
	root, err := zoo.Root(".")
	require.NoError(t, err)
	bugs, err := zoo.All(root)
	require.NoError(t, err)
	bugs = slices.DeleteFunc(bugs, func(b zoo.Bug) bool { return !slices.Contains(names, b.Name) })
	require.Len(t, bugs, len(names))

	program := filepath.Join(t.TempDir(), "program")
	require.NoError(t, Build(t.Context(), root, program, bugs))
	return program
}

func slowReplicaReads(config string) string {
	return `scenario streaming/register table=indexed clients=8 keys=16 group=4 think=2ms timeout=1s ops=400
		config heap.lines=0 vacuum.nap=0s pool.pages=64 ` + config + `
		at 10ms for 2s link zone c -> db2 delay=10ms`
}

func savedPlan(t *testing.T, name string) string {
	text, err := os.ReadFile(filepath.Join("../../testdata/tornpage/TestScenarios", name))
	require.NoError(t, err)
	return string(text)
}

// Each bug would pass, or be called bad input, if one excuse were wider than its reason.
func TestNarrowExcusesHideNoBug(t *testing.T) {
	cases := []struct{ bug, plan, want string }{
		{"sender-needs-whole-page", "scenario streaming/register\nconfig standby.window=4096", `(?s)progress broken.*the\s+setting\s+standby.window=4096`},

		// Without spares, the paused node keeps its segments for as long as it is paused.
		{"read-waits-for-one", `scenario quorum/register clients=16 keys=2000 think=1ms ops=1200 writes=80 timeout=2s
			config pool.pages=16 disk.sync=8ms quorum.spares=0
			at 400ms for 800ms pause s1`, "service broken"},
		{"cancel-without-warning", `scenario streaming/register clients=4 keys=8 think=2ms writes=80 ops=400
			config streaming.like=postgres standby.promote=on
			at 200ms for 200ms cut db <-> db2
			at 280ms cancel db
			at 300ms for 500ms kill db`, "durable broken"},
		{"restarted-standby-confirms-early", `scenario streaming/register clients=8 keys=8 think=0s writes=50 ops=1500 timeout=2s
			config streaming.like=postgres synchronous-commit=remote_apply standby.sync=on standby.ahead=1 redo.pages=2 rows.per-page=1
			at 200ms for 300ms cut db <-> db2
			at 450ms for 500ms disk db2-m/data stall
			at 200ms for 100ms kill db2`, "read-your-writes broken"},
		{"slot-keeps-nothing", `scenario streaming/register
			config standby.sync=off wal.held=1GiB wal.segment=16KiB checkpoint.records=50
			at 200ms for 800ms kill db2
			at 2s quiet`, "wal-held broken"},
		{"standby-reports-before-sync", savedPlan(t, "streaming/register/former-writer-has-the-same-wal.plan"), "synced broken"},

		// A replica's restart excuses only the snapshots that are older than what it had received.
		{"needed-index-page-used-again", `tornpage plan 1
			scenario lake/bank clients=8
			config feedback.every=2ms
			seed 10
			at 100ms for 5ms kill replica`, "needs broken"},

		// Segments move while nodes hang, which can excuse a stall. So can a misdirected read, but only as a fault of its own node.
		{"probe-ignores-stalled-disk", savedPlan(t, "quorum/register/hung-replacement.plan"), "service broken"},
		{"read-waits-for-one", `scenario quorum/register clients=16 keys=2000 think=1ms ops=1200 writes=80 timeout=2s
			config pool.pages=16 disk.sync=8ms quorum.spares=0
			at 200ms for 100ms disk s1-m/pages misdirect-read
			at 400ms for 800ms pause s1`, "service broken"},

		// A safekeeper that has discarded its journal counts as healthy once it is a member again.
		{"lake-commit-waits-for-all", `scenario lake/register
			at 200ms for 2ms power-off sk1-m
			at 200ms for 50ms disk sk1-m/data misdirect-read
			at 1500ms for 100ms pause sk3`, `(?s)service broken.*\[sk1 sk2\]`},

		// A paused proxy excuses a stall only if it has an open transaction, and a dead SQL node only if the proxies use it.
		{"cache-commit-outwaits-lease", `scenario cache/mixed clients=4 keys=2 writes=10 timeout=320ms
			config cache.lease=400ms
			after 2 cache.leased on proxy1 +1ms pause proxy1
			after 1 service.resumed quiet
			at 30s quiet`, "service broken"},
		{"cache-commit-outwaits-lease", `scenario cache-ndb/register keys=1 writes=20
			after 100 client.operation kill sql2
			after 30 cache.leased on proxy1 +1ms pause proxy1
			after 1 service.resumed quiet
			at 30s quiet`, "service broken"},

		// An audit that always loses a lock conflict is a stall, although others commit and a client later seems merely overloaded.
		{"ndb-dead-client-keeps-locks", `tornpage plan 1
			scenario ndb/bank clients=8 keys=4 think=0s
			seed 4
			after 40 client.operation kill db
			after 1 service.resumed quiet
			at 30s quiet`, "(?s)service broken.*the writer answered no read"},

		// Clients that get past a leak do not excuse it, nor does a writer that is busy with vacuum.
		{"ndb-dead-client-keeps-locks", `tornpage plan 1
			scenario ndb/bank clients=8 keys=4 think=0s
			seed 12
			after 40 client.operation for 20ms kill db`, "leaks broken.*holds the open transaction"},
		{"failed-read-keeps-pin", `scenario local/bank keys=200 ops=100
			config disk.profile=hdd disk.cache=1 pool.pages=16 heap.lines=4 vacuum.nap=5ms vacuum.threshold=1
			after 20 client.operation for 10ms disk db-m/data eio-read`, "leaks broken.*holds a pin"},

		// The comparison at the end of a transition finds a wrong copy, whether or not a client reads it.
		{"base-backup-omits-last-block", `scenario streaming/register keys=12 writes=80 ops=600 think=4ms
			config rows.per-page=1 standby.sync=off wal.held=16KiB wal.segment=16KiB checkpoint.records=10
			after 100 client.operation for 50ms kill db2`, "checkpoints broken.*in the base backup of db2"},
		{"volume-copy-omits-last-block", `scenario mirrored/register
			after 100 client.operation disk mir2-m/volume lose`, "zones broken.*mir2 has copied the volume"},
		{"lake-truncated-size-not-stored", `scenario lake/register table=indexed clients=1 keys=8 ops=50 drain=24 writes=100 think=100ms
			config heap.lines=2 lake.shards=1
			after 1 vacuum.cut on db for 1ms kill ps1`, "retention broken.*after a shard's move.*a size that includes it"},
		{"page-copy-keeps-truncated-pages", `scenario quorum/register table=indexed clients=1 keys=8 ops=25 drain=24 writes=100 think=10ms
			config heap.lines=2 quorum.spares=0 quorum.past=1 quorum.dirty=1
			after 20 client.operation for 200ms kill s1`, "segments broken.*s1 finished a copy.*which is truncated"},
		{"replica-keeps-truncated-pages", `scenario streaming/register table=indexed drain=24 keys=8 ops=160
			config heap.lines=2`, "pages broken.*in a replica's cache"},
		{"replica-size-includes-emptied-extents", `scenario quorum/register table=indexed drain=24 keys=8 ops=160
			config quorum.extent=1 heap.lines=2 reread=2ms
			after 1 vacuum.cut on db for 1ms kill replica
			after 2 vacuum.cut on db for 1ms kill replica`, "pages broken.*a size that includes it"},

		// These two also show that the report of a wrong read names the server and the WAL record.
		{"index-delete-without-conflict", slowReplicaReads("tree.items=4"), `(?s)origin:.*db2 replayed the WAL record\s+Btree/DELETE`},
		{"standby-trusts-killed-entries", slowReplicaReads("tree.items=0 checkpoint.records=10"), `(?s)origin:.*db2 replayed.*dead\s+in\s+its\s+image`},
	}
	aboutReports := []string{"sender-needs-whole-page", "index-delete-without-conflict", "standby-trusts-killed-entries"}

	const besideTornPage = "all-visible-despite-running-delete"
	names := []string{besideTornPage}
	for _, c := range cases {
		if !slices.Contains(names, c.bug) {
			names = append(names, c.bug)
		}
	}
	program := plant(t, names...)

	for _, c := range cases {
		t.Run(c.bug, func(t *testing.T) {
			plan := strings.ReplaceAll(c.plan, "\t", "") + "\n"
			if !strings.Contains(plan, "tornpage plan") {
				plan = "tornpage plan 1\nseed 1\n" + plan
			}

			// Not every schedule reaches the bug. The correct engine must pass with each seed that is tried.
			want := regexp.MustCompile(c.want)
			reseed.Plan(t, plan, func(plan string) bool {
				output, code := runCommand(t, Program{Path: program}, plan)
				require.Zero(t, code, output)

				// A report reruns its plan many times, so only the cases about reports get one.
				faulty := Program{Path: program, Bug: c.bug}
				output = failedChecks(t, faulty, plan)
				if output != "" && slices.Contains(aboutReports, c.bug) {
					output, code = runCommand(t, faulty, plan)
					require.Equal(t, 1, code, output)
				}

				t.Log(output)
				return want.MatchString(output)
			})
		})
	}

	// A row without images may fail on a torn page. That does not excuse the corruption of another page.
	t.Run(besideTornPage, func(t *testing.T) {
		faulty := Program{Path: program, Bug: besideTornPage}
		reseed.Seed(t, 1, func(seed uint64) bool {
			dir := t.TempDir()
			output, _ := runIn(t, dir, faulty, fmt.Sprint("guarantees local --set fpw=off --set table=indexed --shrink 0 --seeds 2 --seed ", seed))
			if !strings.Contains(output, "the check integrity") {
				return false
			}

			output, _ = runIn(t, dir, faulty, "run --json --no-reruns guarantees/local-fpw-off-table-indexed-other.plan")
			return regexp.MustCompile(`"torn_pages": [1-9]`).MatchString(output)
		})
	})
}

// failedChecks runs a plan, and returns the verdicts of the checks that it breaks.
func failedChecks(t *testing.T, program Program, text string) (verdicts string) {
	plan, err := faults.Parse(t.Name(), text)
	require.NoError(t, err)

	p := process{program: program}
	defer p.end()
	a, _, err := p.ask(t.Context(), plan, order{})
	require.NoError(t, err)
	require.Empty(t, a.Failure)

	for _, v := range a.Verdicts {
		verdicts += v.String() + "\n"
	}
	return verdicts
}

// runCommand gives a plan to "tornpage run", and returns the output and the exit code.
func runCommand(t *testing.T, program Program, plan string) (string, int) {
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "case.plan"), []byte(plan), 0o644))
	return runIn(t, dir, program, "run case.plan --no-reruns")
}

// runIn runs a program in a folder, and returns the output and the exit code.
func runIn(t *testing.T, dir string, program Program, args string) (string, int) {
	command := exec.CommandContext(t.Context(), program.Path, strings.Fields(args)...)
	command.Dir, command.Env = dir, append(os.Environ(), zoo.Env+"="+program.Bug)
	output, _ := command.CombinedOutput()
	return string(output), command.ProcessState.ExitCode()
}
