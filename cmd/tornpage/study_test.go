package main

import (
	"encoding/json"
	"os"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/require"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/cmd/tornpage/internal/measure"
	"tornpage/experiments/study"
	"tornpage/internal/testtier"
)

func TestStudyCommand(t *testing.T) {
	t.Chdir(t.TempDir())
	const command = "study local/tpcb --vary fpw=on,off --seeds 2 --set keys=1000 --set pool.pages=64 --set redo.pages=64 --warmup 0s --duration 20ms --crashes 1 --resume journal"
	stdout, _ := expectExit(t, app.ExitClean, command+" --json --csv s.csv --html s.html --benchstat s.txt --plans plans")
	var result study.Result
	require.NoError(t, json.Unmarshal([]byte(stdout), &result))
	require.Equal(t, map[string]string{"fpw": "off"}, result.Arms[1].Settings)
	for _, key := range []string{"txn_per_s", "commit_p99_ms", "wal_bytes_per_txn"} {
		require.Positive(t, result.Arms[1].Metrics[key].Median, key)
		require.Contains(t, fileText(t, "s.csv"), key+"_diff_high")
		require.Contains(t, fileText(t, "s.txt"), key)
	}
	require.Contains(t, fileText(t, "s.html"), "--vary fpw=on,off")

	journal := fileText(t, "journal")
	brief, hint := expectExit(t, app.ExitClean, command)
	hint = hint[strings.Index(hint, "next:"):]
	parts := strings.Split(brief, "\n\n")
	require.Len(t, parts, 3, "the answer, the table and the notes")
	require.LessOrEqual(t, len(strings.Fields(parts[2]+hint)), 80, brief)
	require.Contains(t, brief, "Server (* assumed): ")
	stdout, _ = expectExit(t, app.ExitClean, command+" --verbose")
	require.Contains(t, stdout, "top wait event")
	for line := range strings.SplitSeq(brief+stdout, "\n") {
		require.LessOrEqual(t, utf8.RuneCountInString(line), 80, line)
	}
	require.Equal(t, journal, fileText(t, "journal"), "nothing ran again")

	stdout, _ = expectExit(t, app.ExitClean, "replay plans/arm2-seed2.plan")
	require.Contains(t, stdout, "hash equal")
	require.Contains(t, stdout, study.FormatNumber(result.Arms[1].Points[1].Metrics[study.Throughput])+" txn/s")
}

func TestStudyOfListedArms(t *testing.T) {
	testtier.FullOnly(t)
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("a.conf", []byte("max_wal_size = 2GB\nwal_compression = lz4\ndata_checksums = on\n"), 0o644))
	stdout, _ := expectExit(t, app.ExitClean, "study local/tpcb --arm small:max_wal_size=64MB --arm stock: --arm off:fpw=off --config a.conf --set fpw=on "+
		"--seeds 1 --set keys=1000 --warmup 0s --duration 20ms --crashes 3 --plans plans --axes wal,throughput --svg s.svg --json")
	var result study.Result
	require.NoError(t, json.Unmarshal([]byte(stdout), &result))

	// An arm's settings replace those of the file and of --set, in that arm only.
	for i, want := range [][]string{{"checkpoint.bytes=32MiB", "fpw=on"}, {"checkpoint.bytes=1072MiB", "fpw=on"}, {"checkpoint.bytes=1072MiB", "fpw=off"}} {
		for _, setting := range append(want, "wal.compression=lz4") {
			require.Contains(t, result.Arms[i].Points[0].Plan, setting)
		}
	}

	off := result.Arms[2]
	require.Equal(t, "off", off.Name)
	require.Equal(t, study.RefusesToStart, off.Verdict.Result)
	require.Regexp(t, `(?s)WAL against throughput.*>stock<.*>off<.*`+off.Verdict.Text, fileText(t, "s.svg"))
	stdout, _ = expectExit(t, app.ExitViolation, "replay "+off.Verdict.PlanFile)
	require.Contains(t, stdout, "REPRODUCED")
}

func TestStudyRepeatsItsCommandAsTyped(t *testing.T) {
	testtier.FullOnly(t)
	t.Chdir(t.TempDir())
	const command = "study local/tpcb --seeds 1 --set keys=1000 --warmup 0s --duration 5ms --html s.html"
	for _, flags := range []string{"", " --crashes 0"} {
		expectExit(t, app.ExitClean, command+flags)
		require.NotContains(t, fileText(t, "s.html"), "--crashes -")
		require.Equal(t, flags != "", strings.Contains(fileText(t, "s.html"), "--crashes 0"))
	}
}

func TestStudyRefusals(t *testing.T) {
	for flags, want := range map[string]string{
		"--vary fwp=on,off":                        `did you mean "fpw"`,
		"--arm fpw=off":                            "expected 'NAME: KEY=VALUE ...'",
		"--arm a:fpw":                              "expected 'NAME: KEY=VALUE ...'",
		"--arm a: --arm a:fpw=off":                 "twice",
		"--arm a:fpw=on --vary fpw=on,off":         "given twice",
		"--set fsync=off":                          "cannot honour fsync",
		"--arm a: --arm b:ignore_invalid_pages=on": "cannot differ between arms",
		"--axes wal":                               "two axes",
		"--axes wal,recover":                       "available: throughput",
		"--vary fpw":                               "expected KEY=A,B",
		"--disk-memory 0":                          "expected a size",
		"--clear-cache":                            "no scenario",
		"--set protection=raid":                    "use fpw, compressed-fpw",
		"--seeds 0":                                "at least 1",
		"--set keys=100000000 --duration 1s --disk-memory 64GiB --memory 4GiB": "needs an estimated",
		"--set keys=100000000 --duration 1s --memory 1GiB":                     "add --estimate",
		"--set keys=7000000000 --duration 1s":                                  "add --estimate",
		"--estimate --vary design=local,ndb":                                   "but not ndb",
		"--estimate --set pool.pages=many":                                     "pool.pages",
		"--config small":                                                       "the built-in servers are cloud-gp3, large-nvme, small-vm",
		"--set disk.cache=2XB":                                                 "disk.cache",
		"--vary fsync=on,off":                                                  "cannot be varied",
		"--set full_page_write=off":                                            "did you mean",
		"--crashes -1":                                                         "must not be negative",
	} {
		_, stderr := expectExit(t, app.ExitUsage, "study local/tpcb "+flags)
		require.Contains(t, stderr, want)
	}
}

func TestClaimsCommand(t *testing.T) {
	testtier.FullOnly(t)
	stdout, _ := expectExit(t, app.ExitClean, "claims fpw-blow-up --short --json")
	var out map[string][]measure.ClaimJSON
	require.NoError(t, json.Unmarshal([]byte(stdout), &out))
	require.Len(t, out["claims"], 1)
	require.Equal(t, 15.0, out["claims"][0].Published)
	require.Greater(t, *out["claims"][0].Low, 1.0)
	_, stderr := expectExit(t, app.ExitUsage, "claims nonsense")
	require.Contains(t, stderr, "fpw-blow-up")
}

func TestStudyReplacesNoPlan(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.Mkdir("plans", 0o755))
	require.NoError(t, os.WriteFile("plans/arm1-seed1.plan", []byte("# my notes\n"), 0o644))

	expectExit(t, app.ExitClean, "study local/tpcb --set keys=1000 --warmup 0s --duration 20ms --seeds 1 --no-alternatives --plans plans")
	require.Equal(t, "# my notes\n", fileText(t, "plans/arm1-seed1.plan"))
	require.FileExists(t, "plans/arm1-seed1-2.plan")
}
