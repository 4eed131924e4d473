package calibrate

import (
	"maps"
	"math"
	"testing"
	"time"
	"unsafe"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/study/whatif"
)

// What a loadedServer writes per transaction, over whole cycles.
var (
	knownImages = distinctPages(knownClasses, 6000) / 6000
	knownBytes  = 450 + 7000*knownImages
)

// adding returns work that a loadedServer does besides its own, once in a period of seconds.
func adding(period int, work counters) func(*loadedServer) {
	return func(s *loadedServer) {
		for i, growth := range work {
			if s.elapsed%period == period/2 {
				s.totals[i] += growth
			}
		}
	}
}

func describeWatch(t *testing.T, o observations, settings map[string]string) *profile {
	o.settings = maps.Clone(o.settings)
	maps.Copy(o.settings, settings)
	p, err := newProfile(15, o)
	require.NoError(t, err)
	return p
}

func TestLongTransactions(t *testing.T) {
	running := describeWatch(t, watchFor(100, adding(1, counters{walPosition: 2e6})), nil)
	require.InEpsilon(t, knownBytes+10_000, valueOf(t, running, "baseline.wal-bytes"), 0.01)
	require.InEpsilon(t, 10_450, valueOf(t, running, "observed.record-bytes"), 0.01)
	require.Equal(t, assumed, running.originOf("observed.record-bytes"))

	ending := describeWatch(t, watchFor(100, adding(100, counters{walBytes: 1e9, walRecords: 1e6})), nil)
	require.InEpsilon(t, knownBytes, valueOf(t, ending, "baseline.wal-bytes"), 0.15)
}

func TestFewBurstsGetANote(t *testing.T) {
	p := describeWatch(t, watchFor(9, adding(5, counters{walRecords: 30_000, walBytes: 3e6, walPosition: 3.1e6})), nil)
	require.Contains(t, p.Gaps[0], "2 bursts wrote")
}

func TestSegmentSwitchesAreNotWAL(t *testing.T) {
	p := describeWatch(t, watchFor(100, func(s *loadedServer) {
		if s.elapsed%10 == 0 {
			s.totals[walPosition] = math.Ceil(s.totals[walPosition]/(16<<20)) * (16 << 20)
		}
	}), nil)
	require.InEpsilon(t, knownBytes, valueOf(t, p, "baseline.wal-bytes"), 1e-4)
}

// An index build in each cycle forces 3,000 images, which must not look like a working set.
func TestForcedImages(t *testing.T) {
	const forced = 3000 * 7000
	o := watchFor(100, adding(30, counters{walImages: 3000, walBytes: forced, walPosition: forced}))
	images := 6000*knownImages + 3000
	o.wal = &walSample{records: 30_000, commits: 6000, bytes: 6000*knownBytes + forced, recordBytes: 6000*450 + forced,
		images: images, forcedImages: 3000, forcedBytes: forced, imageBytes: [...]float64{7000 * images, 0, 2100 * images, 0}}
	p := describeWatch(t, o, nil)
	require.InEpsilon(t, 3950, valueOf(t, p, "observed.record-bytes"), 0.001)
	require.InEpsilon(t, 3500, valueOf(t, p, "observed.forced-bytes"), 0.001)
	require.InEpsilon(t, 7000, valueOf(t, p, "observed.image-bytes"), 0.001)
	require.InEpsilon(t, distinctPages(knownClasses, 24_000), distinctPages(fitClasses(p.spans(1), math.Inf(1)), 24_000), 0.1)
}

func TestReadWAL(t *testing.T) {
	s, _, err := readWAL(t.Context(), whatif.Options{Paths: []string{"../../../../experiments/study/whatif/testdata/pg18-bulk.tar.gz"}}, "off")
	require.NoError(t, err)
	require.Positive(t, s.commits)
	require.Positive(t, s.forcedImages)
	require.Less(t, s.forcedImages, s.images)
	require.Less(t, s.compressedShares()["zstd"], s.compressedShares()["lz4"])
}

// Each second, 200 transactions write and commit, and 800 others do not.
func TestWritingTransactions(t *testing.T) {
	for _, c := range []struct {
		name    string
		others  counters
		readWAL bool
		want    float64
		from    origin
	}{
		{"reads", counters{}, false, 0.2, observed},
		{"savepoints", counters{xids: 800, subtransactionHits: 800}, true, 0.2, observed},
		{"savepoints, remote", counters{xids: 800, subtransactionHits: 800}, false, 0.2, fitted},
		{"overflowed savepoints, remote", counters{xids: 20_000, subtransactionHits: 90_000}, false, 1, assumed},
		{"rollbacks", counters{xids: 400, rollbacks: 400}, true, 0.2, observed},
		{"rollbacks, remote", counters{xids: 800, rollbacks: 800}, false, 0.2, assumed},
	} {
		c.others[transactions] = 800
		o := watchFor(9, adding(1, c.others))
		if c.readWAL {
			o.wal = &walSample{records: 1000, commits: 200, recordBytes: 90_000}
		}
		p := describeWatch(t, o, nil)
		require.Equal(t, c.want, valueOf(t, p, "observed.writes"), c.name)
		require.Equal(t, c.from, p.originOf("observed.writes"), c.name)
	}
}

func TestCommitsThatDoNotWait(t *testing.T) {
	for _, c := range []struct {
		settings map[string]string
		want     string
	}{
		{map[string]string{"synchronous_commit": "off"}, `synchronous_commit = 'off' +# observed`},
		{nil, `synchronous_commit = 'off' +# fitted`}, // as after ALTER ROLE
		{map[string]string{"fsync": "off"}, `fsync = 'off' +# observed`},
	} {
		o := watchFor(9, adding(1, counters{walFlushes: -75, walFlushSeconds: -0.99}))
		for i := range o.intervals {
			o.intervals[i].sessions[committing], o.intervals[i].sessions[flushing] = 0, 0
		}
		file := describeWatch(t, o, c.settings).file()
		require.Regexp(t, c.want, file)
		require.NotRegexp(t, "commit-ms|Too few sessions|track_wal_io_timing", file)
	}

	o := watchFor(9)
	o.ownCommitMode = true
	require.Regexp(t, `synchronous_commit = 'on' +# assumed`, describeWatch(t, o, map[string]string{"synchronous_commit": "off"}).file())
}

func TestPgbenchLogsThatContradictTheServer(t *testing.T) {
	for _, c := range []struct {
		clients int
		time    float64
		note    string
	}{{2, 5, "a log for each thread"}, {50, 5, "behind a pooler"}, {5, 1e9, "not from the time"}} {
		o := watchFor(9)
		o.pgbench = &pgbenchLog{clients: map[int]loggedTransaction{}, transactions: 100, first: c.time, last: c.time}
		for client := range c.clients {
			o.pgbench.clients[client] = loggedTransaction{}
		}
		p := describeWatch(t, o, nil)
		require.Equal(t, 5.0, valueOf(t, p, "clients"))
		require.Contains(t, p.Gaps[0], c.note)
	}
}

func TestLongestWatchIsSmall(t *testing.T) {
	var f walFollower
	const parts = longestWatch / time.Second / partSeconds
	for i := range parts {
		f.keep(walPart{walSample{records: 1}, float64(i), float64(i + 1)})
	}
	wal, covered := sumParts(f.parts, 0, float64(parts))
	require.LessOrEqual(t, len(f.parts), 10_000)
	require.EqualValues(t, parts, wal.records)
	require.InDelta(t, 1, covered, 1e-9)

	o := watchFor(int(longestWatch / samplePeriod))
	require.Less(t, cap(o.intervals)*int(unsafe.Sizeof(interval{})), 8<<20)

	intervals, cycles := o.wholeCycles()
	sum := total(intervals)
	require.InDelta(t, 30*cycles, sum[seconds], 1)
	require.InEpsilon(t, knownBytes, sum[walBytes]/sum[transactions], 1e-4)
	require.InEpsilon(t, 4.9, meanSessions(intervals)[committing], 1e-6)

	classes := fitClasses(o.detailed().spans(1), math.Inf(1))
	require.InEpsilon(t, distinctPages(knownClasses, 24_000), distinctPages(classes, 24_000), 0.03)
}
