package study

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/study/internal/figures"
	"tornpage/internal/testtier"
)

// runOneSeed measures the design local.
func runOneSeed(t *testing.T, settings string, factors ...Factor) *Result {
	s := Study{Settings: Settings("design=local " + settings), Factors: factors, Seeds: 1, FirstSeed: 1, Crashes: NoCrashes, SkipBaseline: true}
	r, err := s.Run(t.Context(), Options{})
	require.NoError(t, err)
	require.False(t, r.Failed(), r.Warnings)
	return r
}

// These tables grow to several times their size before the first vacuum, which no survey lasts long enough to see.
// The share of the WAL that page images have in whole cycles must be in the range that a study gives.
func TestExtrapolationCountsUnvacuumedPages(t *testing.T) {
	testtier.FullOnly(t)
	const (
		server   = " checkpoint.time=20s cpu.statement=300us cores=8 "
		sysbench = "workload=sysbench sysbench.mode=write-only sysbench.dist=uniform keys=1500 clients=16 rate=300 vacuum.nap=20s"
		tpcc     = "workload=tpcc tpcc.warehouses=1 tpcc.items=300 tpcc.customers=30 clients=4 rate=60 vacuum.nap=10s"
	)

	for _, workload := range []string{sysbench, sysbench + " checksums=off", tpcc} {
		r := runOneSeed(t, workload+server, Vary("fpw", "on", "off"))
		require.True(t, r.Arms[0].isExtrapolated(), workload)
		require.True(t, r.withholds(ImageBytes), workload)
		require.Contains(t, r.Summary[0], "depending on "+figures.GrowthInput)

		whole := runOneSeed(t, workload+server+"window=cycles warmup=30s duration=30s").Arms[0]
		change := -100 * whole.Metrics[ImageBytes].Median / whole.Metrics[WALBytes].Median
		stated := r.rangeOf(WALBytes, r.Arms[1], r.Arms[0])
		require.Greater(t, change, stated.Low, workload)
		require.Less(t, change, stated.High, workload)
	}
}

// No page of such an index logs an image in a survey, but all of them do after a checkpoint.
func TestExtrapolationCountsARandomIndexThatStartsEmpty(t *testing.T) {
	testtier.FullOnly(t)
	const server = "workload=ingest ingest.rows=4 ingest.bytes=0 ingest.order=random ingest.key=uuid rate=500 " +
		"checkpoint.time=20s checksums=off vacuum.nap=1h "

	for _, compression := range []string{"wal.compression=off", "wal.compression=zstd"} {
		r := runOneSeed(t, server+compression+" window=fixed")
		require.True(t, r.Arms[0].isExtrapolated())
		require.False(t, r.withholds(ImageBytes))

		whole := runOneSeed(t, server+compression+" window=cycles warmup=30s duration=1s").Arms[0]
		require.InEpsilon(t, whole.Metrics[ImageBytes].Median, r.Arms[0].Metrics[ImageBytes].Median, 0.25, compression)
	}
}

// Only vacuum returns to the pages of pgbench_history, and it needs their images only for hint bits.
// A row takes about 50 bytes, and a third of a cycle's rows are still unvacuumed at its checkpoint.
func TestExtrapolationCountsAppendedPagesOnlyWithChecksums(t *testing.T) {
	testtier.FullOnly(t)
	imageBytes := func(checksums string) float64 {
		a := runOneSeed(t, "workload=tpcb keys=1000 clients=8 rate=500 checkpoint.time=3m checksums="+checksums).Arms[0]
		require.True(t, a.isExtrapolated())
		return a.Metrics[ImageBytes].Median
	}
	require.InDelta(t, 50.0/3, imageBytes("on")-imageBytes("off"), 5)
}

func TestExtrapolationCountsPagesOfATableThatStartsEmpty(t *testing.T) {
	testtier.FullOnly(t)
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("schema.sql", []byte("CREATE TABLE events (body text);"), 0o644))
	require.NoError(t, os.WriteFile("txn.sql", []byte("INSERT INTO events VALUES (repeat('x', 1800));"), 0o644))

	// Four rows fill a page, and a fifth of a cycle's pages are unvacuumed at its checkpoint.
	a := runOneSeed(t, "workload=sql sql.init=schema.sql sql.script=txn.sql rate=500").Arms[0]
	require.True(t, a.isExtrapolated())
	require.InEpsilon(t, 1840.0/5, a.Metrics[ImageBytes].Median, 0.1)
}

// Each checkpoint makes the leaves of an index on random keys log an image, and there are ever more of them.
func TestEmptyIndexWithRandomKeysMakesTheAgeARange(t *testing.T) {
	testtier.FullOnly(t)
	t.Chdir(t.TempDir())
	const (
		schema = "CREATE TABLE events (id bigint PRIMARY KEY); CREATE SEQUENCE ids; " +
			"CREATE TABLE accounts (id int PRIMARY KEY, n int); INSERT INTO accounts SELECT id, 0 FROM generate_series(1, 5000) AS id;"
		server = "workload=sql sql.init=schema.sql sql.script=txn.sql rate=100 clients=4 checkpoint.time=1s "
	)
	require.NoError(t, os.WriteFile("schema.sql", []byte(schema), 0o644))
	insert := func(key string) *Result {
		script := "\\set key random(1, 4000000000000000)\nINSERT INTO events VALUES (" + key + ");"
		require.NoError(t, os.WriteFile("txn.sql", []byte(script), 0o644))

		s := Study{Settings: Settings("design=local " + server), Seeds: 1, FirstSeed: 1, Crashes: NoCrashes, SkipAlternatives: true}
		r, err := s.Run(t.Context(), Options{})
		require.NoError(t, err)
		return r
	}

	for _, ordered := range []string{"nextval('ids')", "-nextval('ids')", ":key % 10 * 1000000 + nextval('ids')"} {
		r := insert(ordered)
		require.Contains(t, r.DescribeServer(), "tables in steady state", ordered)
		require.Empty(t, r.Ranges, ordered)
	}

	r := insert(":key")
	require.Contains(t, r.DescribeServer(), "tables that still grow")
	require.Contains(t, r.Summary[0], "depending on the age of the tables (set --warmup) and whether their index keys repeat")

	// With 700 leaves, nearly each of the 100 inserts in a cycle logs an image.
	const load = "INSERT INTO events SELECT random() * 4e15 FROM generate_series(1, 200000);"
	stated := r.rangeOf(WALBytes, r.Arms[0], r.Arms[0])
	require.NoError(t, os.WriteFile("schema.sql", []byte(schema+load), 0o644))
	old := runOneSeed(t, server+"warmup=2s duration=3s").Arms[0].Metrics[WALBytes].Median
	require.Less(t, old, stated.High)
	require.Greater(t, old, stated.High*2/3)
}

func TestHintBitsOfReadsAreNoSteadyState(t *testing.T) {
	testtier.FullOnly(t)
	r := runOneSeed(t, "workload=sysbench sysbench.mode=point-select keys=20000 rate=2000 load.vacuum=off warmup=0s")
	require.Contains(t, strings.Join(r.Summary, " "), "Reads log WAL only until each page has its hint bits")
}

// Each page changes within a few hundred transactions. Rows get longer for much longer, and only then do updates log little.
func TestRowsThatGrowMakeTheAgeARange(t *testing.T) {
	testtier.FullOnly(t)
	t.Chdir(t.TempDir())
	const (
		schema = "CREATE TABLE docs (id int PRIMARY KEY, body text); INSERT INTO docs SELECT id, '' FROM generate_series(1, 5000) AS id;"
		script = "\\set id random(1, 5000)\nUPDATE docs SET body = repeat('d', 400) WHERE id = :id;"
		server = "workload=sql sql.init=schema.sql sql.script=txn.sql rate=1000 fpw=off cpu.statement=300us "
	)
	require.NoError(t, os.WriteFile("schema.sql", []byte(schema), 0o644))
	require.NoError(t, os.WriteFile("txn.sql", []byte(script), 0o644))

	s := Study{Settings: Settings("design=local " + server), Seeds: 1, FirstSeed: 1, Crashes: NoCrashes}
	r, err := s.Run(t.Context(), Options{})
	require.NoError(t, err)
	require.Contains(t, r.Summary[0], "depending on the age of the tables")

	old := runOneSeed(t, server+"warmup=40s duration=5s").Arms[0]
	require.InEpsilon(t, old.Metrics[WALBytes].Median, r.rangeOf(WALBytes, r.Arms[0], r.Arms[0]).Low, 0.15)
}

func TestImagesOfAllVisiblePagesWithholdWAL(t *testing.T) {
	testtier.FullOnly(t)
	const server = " rate=500 checkpoint.time=1s vacuum.nap=3s vacuum.inserts=100 warmup=0s duration=7s"

	for settings, withheld := range map[string]bool{
		"workload=ingest ingest.rows=2 checksums=off":                  true,
		"workload=ingest ingest.rows=2 checksums=off fpw=off":          false,
		"workload=ingest ingest.rows=2 checksums=off wal.log-hints=on": false,
		"workload=ingest ingest.rows=2 checksums=on":                   false,
		"workload=tpcb keys=2000 checksums=off":                        false,
	} {
		r := runOneSeed(t, settings+server)
		require.Equal(t, withheld, r.withholds(WALBytes), "%s: %v", settings, r.Summary)

		if withheld { // an alternative ends with its window
			point, err := newQueue(&description{}, Options{}).simulate(t.Context(), r.Arms[0].run, 1, true)
			require.NoError(t, err)
			require.NotEmpty(t, point.WALDiffers)
		}
	}
}
