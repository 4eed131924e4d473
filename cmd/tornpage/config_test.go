package main

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/internal/testtier"
)

func TestStudyReadsConfigFiles(t *testing.T) {
	t.Chdir(t.TempDir())
	for name, text := range map[string]string{
		"hardware.conf":   "disk.wal.sync = 2ms\ndisk.wal.mbps = 12.5\ndisk.safekeeper.sync = 1ms\n",
		"postgresql.conf": "shared_buffers = 512kB\nfull_page_writes = off\nport = 5432\ndisk.wal.sync = 3ms\n",
		"bad.conf":        "\nshared_buffers = 8kB\n",
	} {
		require.NoError(t, os.WriteFile(name, []byte(text), 0o644))
	}
	const command = "study local/tpcb --seeds 1 --crashes 0 --set keys=1000 --set redo.pages=64 --warmup 0s --duration 20ms"
	_, stderr := expectExit(t, app.ExitClean, command+" --config hardware.conf --config postgresql.conf --vary fpw=on,off --set disk_wal_mbps=50 --plans plans")
	require.Contains(t, stderr, "disk.safekeeper.sync, port")
	for _, setting := range []string{"disk.wal.sync=3ms", "disk.wal.mbps=50", "pool.pages=64", "fpw=on"} {
		require.Contains(t, fileText(t, "plans/arm1-seed1.plan"), setting)
	}
	_, stderr = expectExit(t, app.ExitUsage, command+" --config bad.conf")
	require.Contains(t, stderr, "bad.conf:2: shared_buffers = 8kB")
}

func TestDerivedSettingsFollowTheCommandLine(t *testing.T) {
	testtier.FullOnly(t)
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("a.conf", []byte("max_wal_size = 1GB\n"), 0o644))
	const command = "study local/tpcb --seeds 1 --crashes 0 --set keys=1000 --warmup 0s --duration 5ms --config a.conf --plans plans"
	expectExit(t, app.ExitClean, command+" --set checkpoint_completion_target=0.5 --vary max_wal_size=1GB,96MB")
	require.Contains(t, fileText(t, "plans/arm1-seed1.plan"), "checkpoint.bytes=672MiB")
	require.Contains(t, fileText(t, "plans/arm2-seed1.plan"), "checkpoint.bytes=64MiB")
	_, stderr := expectExit(t, app.ExitUsage, command+" --vary checkpoint.target=50,90 --vary max_wal_size=1GB,96MB")
	require.Contains(t, stderr, "change checkpoint.bytes")
}

func TestSetTakesWhatAFileTakes(t *testing.T) {
	testtier.FullOnly(t)
	t.Chdir(t.TempDir())
	const command = "study streaming/tpcb --seeds 1 --crashes 0 --set keys=100 --warmup 0s --duration 5ms --plans plans "
	for flags, want := range map[string]string{
		"--set max_wal_size=4GB":           "checkpoint.bytes=2144MiB",
		"--vary max_wal_size=96MB,4GB":     "checkpoint.bytes=48MiB",
		"--set autovacuum=off":             "vacuum.nap=0s",
		"--set synchronous_standby_names=": "standby.sync=off",
		"--set disk.cache=24GB":            "disk.cache=3145728",
		"--config cloud-gp3":               "disk.iops=12000",
	} {
		require.NoError(t, os.RemoveAll("plans")) // a study replaces no plan
		_, stderr := expectExit(t, app.ExitClean, command+flags)
		require.Contains(t, fileText(t, "plans/arm1-seed1.plan"), want, flags)
		require.NotContains(t, stderr, "ignored", flags)
	}

	_, stderr := expectExit(t, app.ExitClean, command+"--set work_mem=64MB --set wal_level=replica --set effective_cache_size=4GB")
	require.Contains(t, stderr, "--set: ignored 3 parameters")
}

func TestTimeoutThatARunReachesIsRefused(t *testing.T) {
	testtier.FullOnly(t)
	t.Chdir(t.TempDir())
	const command = "study local/tpcb --seeds 1 --crashes 0 --no-alternatives --set keys=100 --set clients=2 --set rate=20 --warmup 0s --duration 2s "
	expectExit(t, app.ExitClean, command+"--set statement_timeout=1s")

	_, stderr := expectExit(t, app.ExitUsage, command+"--set statement_timeout=1s --set disk.wal.sync=900ms")
	require.Contains(t, stderr, "cannot honour statement_timeout = '1s' (a transaction took")
}

func TestUnsafeParameterIsPartOfEveryVerdict(t *testing.T) {
	testtier.FullOnly(t)
	t.Chdir(t.TempDir())
	const command = "study local/tpcb --seeds 1 --crashes 1 --set keys=100 --warmup 0s --duration 5ms --set ignore_checksum_failure=on --resume journal "
	text, _ := expectExit(t, app.ExitClean, command+"--csv s.csv --html s.html --benchstat s.txt")
	require.Contains(t, text, "unsafe: loses data")
	require.Contains(t, text, "ignore_checksum_failure = on lets a power cut corrupt this server")

	json, _ := expectExit(t, app.ExitClean, command+"--json")
	for _, output := range []string{json, fileText(t, "s.csv"), fileText(t, "s.html"), fileText(t, "s.txt")} {
		require.Contains(t, output, "ignore_checksum_failure = on")
	}
	require.NotContains(t, fileText(t, "s.html"), "No data loss")
}

func TestCommandLineReplacesTheFile(t *testing.T) {
	testtier.FullOnly(t)
	t.Chdir(t.TempDir())
	const command = "study streaming/tpcb --seeds 1 --crashes 0 --set keys=100 --warmup 0s --duration 5ms --config a.conf --plans plans "
	const synchronous = "synchronous_standby_names = '*'\n"
	for _, c := range []struct{ file, flags, want, unwanted string }{
		// A postgresql.conf has PostgreSQL's values for what it omits. A file of tornpage's own settings has not.
		{"#work_mem = 4MB", "", "standby.sync=off", "standby.sync=on"},
		{"work_mem = 4MB", "", "standby.sync=off", "standby.sync=on"},
		{"shared_buffers = 1MB", "", "checksums=off", "checksums=on"},
		{"shared_buffers = 1MB", "--set checksums=on", "checksums=on", "checksums=off"},
		{"synchronous_commit = remote_apply", "--set standby.sync=on", "synchronous-commit=remote_apply", "standby.sync=off"},
		{"synchronous_commit = local\n" + synchronous, "", "standby.sync=off", "standby.sync=on"},
		{"cores = 4\ndisk.mbps = 100", "", "cores=4", "standby.sync=off"},

		{synchronous + "synchronous_commit = local", "--vary synchronous_commit=on", "synchronous-commit=on", "standby.sync=off"},
		{"standby.sync = on", "--vary synchronous_commit=LOCAL", "standby.sync=off", "standby.sync=on"},
		{"synchronous_standby_names = ''", "--vary synchronous_commit=remote_write", "standby.sync=off", "standby.sync=on"},
		{synchronous + "synchronous_commit = local", "--vary synchronous_commit=remote_apply", "synchronous-commit=remote_apply", "standby.sync=off"},
		{"bgwriter_lru_maxpages = 0", "--vary bgwriter_lru_maxpages=50", "writer.pages=50", "writer.delay"},
		{"wal_compression = zstd", "--vary protection=atomic-write,none", "wal.compression=zstd", "fpw=on"},
		{"full_page_writes = on", "--vary full_page_writes=f", "fpw=off", "fpw=on"},
		{"full_page_writes = off", "--set protection=copy-on-write --set full_page_writes=on", "fpw=on", "fpw=off"},
	} {
		require.NoError(t, os.WriteFile("a.conf", []byte(c.file), 0o644))
		require.NoError(t, os.RemoveAll("plans")) // a study replaces no plan
		expectExit(t, app.ExitClean, command+c.flags)

		plan := fileText(t, "plans/arm1-seed1.plan")
		require.Contains(t, plan, c.want, c.flags)
		require.NotContains(t, plan, c.unwanted, c.flags)
	}

	_, stderr := expectExit(t, app.ExitUsage, command+"--set protection=compressed-fpw --set wal_compression=zstd")
	require.Contains(t, stderr, "stands for fpw=on wal.compression=lz4")
}

func TestHugePlanIsRefusedWithoutAWrongSize(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("huge", nil, 0o644))
	require.NoError(t, os.Truncate("huge", 65<<20))

	_, stderr := expectExit(t, app.ExitUsage, "plan check huge")
	require.Contains(t, stderr, "huge: larger than the limit of 64 MiB")
}

func TestSettingsNameOnlyWhatExists(t *testing.T) {
	_, stderr := expectExit(t, app.ExitUsage, "run failover/register --seed 1 --no-faults --set cluster.instances=4 --set cluster.order=db5")
	require.Contains(t, stderr, "raise cluster.instances")

	_, stderr = expectExit(t, app.ExitUsage, "run local/register --seed 1 --set clients=2 --set only=1:0,3:0")
	require.Contains(t, stderr, "there is no client 3")
}
