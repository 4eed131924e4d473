package calibrate

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/study"
	"tornpage/internal/testtier"
	"tornpage/model/estimate"
)

var (
	knownClasses = []estimate.PageGroup{{Pages: 300, Touches: 0.8}, {Pages: 5000, Touches: 0.5}}
	knownServer  = description{dataBytes: 1 << 30, settings: map[string]string{
		"full_page_writes": "on", "wal_compression": "off", "data_checksums": "off", "synchronous_commit": "on", "shared_buffers": "128MB",
		"wal_buffers": "4MB", "wal_writer_delay": "200ms", "wal_segment_size": "16MB", "max_wal_size": "1GB", "min_wal_size": "80MB",
		"checkpoint_timeout": "30s", "checkpoint_completion_target": "0.9", "checkpoint_flush_after": "256kB", "bgwriter_delay": "200ms",
		"bgwriter_lru_maxpages": "100", "bgwriter_flush_after": "512kB", "autovacuum": "on", "autovacuum_naptime": "1min",
	}}
)

// loadedServer makes the samples of a server whose transactions change knownClasses, and whose WAL device is always busy.
type loadedServer struct {
	sample
	elapsed int
}

func (s *loadedServer) next() sample {
	const commits, records, recordBytes, imageBytes, flushes, cycleSeconds = 200, 1000, 90, 7000, 80, 30
	position := float64(commits * (s.elapsed % cycleSeconds))
	images := distinctPages(knownClasses, position+commits) - distinctPages(knownClasses, position)
	for i, growth := range (counters{
		seconds: 1, transactions: commits + 1, xids: commits, walRecords: records, walImages: images,
		walBytes: records*recordBytes + images*imageBytes, walFlushes: flushes, walFlushSeconds: 1,
		walPosition: records*(recordBytes+4) + images*imageBytes,
	}) {
		s.totals[i] += growth
	}
	s.ownTransactions++
	s.sessions = gauges{working: 5, inTransaction: 5, served: 5, connected: 5, committing: 4.9, flushing: 1, running: 0.05}
	s.elapsed++
	if s.elapsed%cycleSeconds == 0 {
		s.redoTime = s.totals[seconds] - 1
	}
	return s.sample
}

// watchFor watches a loadedServer. Each second, others can add to its statistics.
func watchFor(seconds int, others ...func(*loadedServer)) observations {
	s, r := &loadedServer{sample: sample{redoTime: -1}}, &recording{}
	for range seconds {
		for _, other := range others {
			other(s)
		}
		r.add(s.next())
	}
	return observations{description: knownServer, recording: r}
}

func valueOf(t require.TestingT, p *profile, name string) float64 {
	for _, s := range p.Settings {
		if s.Name == name {
			value, err := strconv.ParseFloat(s.Value, 64)
			require.NoError(t, err)
			return value
		}
	}
	require.Fail(t, "no such setting", "%s in %v", name, p.Settings)
	return 0
}

func TestIdleSessionsMeanAFixedRate(t *testing.T) {
	for busy, rate := range map[float64]float64{1: 200, 5: 0} {
		s, r := &loadedServer{}, &recording{}
		for range 10 {
			next := s.next()
			next.sessions[inTransaction] = busy
			r.add(next)
		}

		d := knownServer
		d.settings = map[string]string{"wal_compression": "off"}
		p, err := newProfile(15, observations{description: d, recording: r})
		require.NoError(t, err)
		require.Equal(t, rate, valueOf(t, p, "rate"), "%v of 5 sessions are busy", busy)
	}
}

// Resets and failed samples cost intervals, but distort no figure.
func TestFiguresSurviveResets(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s, r := &loadedServer{}, &recording{}
		s.totals[transactions] = 1e6
		events := rapid.MapOfN(rapid.IntRange(1, 99), rapid.SampledFrom([]string{"reset", "crash", "failure"}), 0, 5).Draw(t, "events")
		for second := range 100 {
			switch events[second] {
			case "reset": // by the next sample the counters have passed their old values
				s.epoch += "+"
				s.totals[transactions] *= 3
			case "crash":
				s.totals[transactions] /= 2
			case "failure":
				s.next()
				r.fail(errors.New("connection lost"))
				continue
			}
			r.add(s.next())
		}
		d := knownServer
		d.settings = map[string]string{"wal_compression": "off"} // without images, no time goes into fitting classes
		p, err := newProfile(15, observations{description: d, recording: r})
		require.NoError(t, err)
		require.InEpsilon(t, 200, valueOf(t, p, "baseline.throughput"), 1e-6)
		require.InEpsilon(t, 7000, valueOf(t, p, "observed.image-bytes"), 1e-6)
		require.InEpsilon(t, 450, valueOf(t, p, "observed.record-bytes"), 1e-6)
		require.Equal(t, len(events) > 0, r.discarded > 0)
	})
}

func TestCheckpointCycles(t *testing.T) {
	p, err := newProfile(15, watchFor(40))
	require.NoError(t, err)
	require.Contains(t, p.file(), "Too few checkpoints")
	p, err = newProfile(15, watchFor(100))
	require.NoError(t, err)
	require.Contains(t, p.Figures, figure{"checkpoint interval", 30, "s", observed})
	require.InEpsilon(t, 450+7000*distinctPages(knownClasses, 6000)/6000, valueOf(t, p, "baseline.wal-bytes"), 1e-4)
}

// The classes must predict a cycle that is longer than any that was watched.
func TestClassesPredictLongerCycles(t *testing.T) {
	classes := fitClasses(watchFor(100).spans(1), math.Inf(1))
	for _, transactions := range []float64{1000, 6000, 24_000} {
		require.InEpsilon(t, distinctPages(knownClasses, transactions), distinctPages(classes, transactions), 0.03)
	}
	bounded := fitClasses(watchFor(100).spans(1), 4000)
	require.NotEmpty(t, bounded)
	require.LessOrEqual(t, distinctPages(bounded, math.Inf(1)), 4000.0)
}

// pollDisk returns the polls of a server that always has a flush in progress.
func pollDisk(d disk, pause float64) (polls []poll) {
	var now, end, flushed float64
	for i := range 400 {
		pages := float64(1 + i*7%12)
		next := math.Floor(flushed/walPage)*walPage + (pages-1)*walPage + float64(100+i)
		end += d.flushSeconds(pages)
		if i%10 == 0 { // it queued behind other writes
			end += 0.2
		}
		for ; now < end; now += pause {
			polls = append(polls, poll{now, next, flushed})
		}
		flushed = next
	}
	return polls
}

func TestDiskFromPolls(t *testing.T) {
	for _, want := range []disk{{sync: 0.008, page: 0.003}, {sync: 0.007, page: 0.001, request: 0.005}} {
		got := groupBySize(findFlushes(pollDisk(want, 0.0002))).fit()
		for _, pages := range []float64{1, 5, 30} {
			require.InEpsilon(t, want.flushSeconds(pages), got.flushSeconds(pages), 0.05, "%v: %v", want, got)
		}
	}
	require.Nil(t, timedFlushes(findFlushes(pollDisk(disk{sync: 0.0001}, 0.0005))), "flushes that are too short to time")
}

func TestTuningReachesTheObservedThroughput(t *testing.T) {
	testtier.FullOnly(t)
	o := watchFor(100)
	o.flushes = findFlushes(pollDisk(disk{sync: 0.002, page: 0.001}, 0.0002)) // about twice too fast
	p, err := newProfile(15, o)
	require.NoError(t, err)
	datasets := &bench.DatasetCache{}
	require.NoError(t, p.tune(t.Context(), func() {}))
	point, err := p.simulate(t.Context(), datasets)
	require.NoError(t, err)
	require.InEpsilon(t, 200, point.Metrics[study.Throughput], 0.05)
	require.InEpsilon(t, valueOf(t, p, "baseline.wal-bytes"), point.Metrics[study.WALBytes], 0.05)
}

func TestPgbenchLog(t *testing.T) {
	read := func(text string) (*pgbenchLog, error) {
		l := &pgbenchLog{clients: map[int]loggedTransaction{}}
		return l, l.read(strings.NewReader(text))
	}
	l, err := read("\ufeff0 1 2241 0 1175850568 995598\r\n1 1 2465 0 1175850568 998079\r\n\r\n0 2 2513 0 11758")
	require.NoError(t, err)
	require.Equal(t, []int{2, 2}, []int{len(l.clients), l.transactions})
	require.False(t, l.fixedRate())
	l, err = read("0 81 4621 0 1412881037 912698 3005\n0 82 skipped 0 1412881037 914578 5217\n")
	require.NoError(t, err)
	require.True(t, l.fixedRate())
	_, err = read("1650260552 5178 26171317 177284491527 1136 44462 2647617 7321113867 0 9866 64 7564 28340 4148 0\n")
	require.ErrorContains(t, err, "--aggregate-interval")
	_, err = read("tps = 12.5\n0 1 2241 0 1175850568 995598\n")
	require.ErrorContains(t, err, "line 1 is not")
}

// The seventh column is the lag of a fixed rate, or the retries of a closed loop.
func TestPgbenchSeventhColumn(t *testing.T) {
	for _, c := range []struct {
		name           string
		pause, seventh int
		step           int
		fixedRate      bool
	}{
		{"retries", 2, 3, 1, false}, {"many retries", 0, 300, 1, false}, {"sampled retries", 90_000, 3, 10, false},
		{"low rate", 90_000, 8, 1, true}, {"behind schedule", -3000, 3000, 1, true}, {"sampled rate", 90_000, 150, 10, true},
	} {
		var text strings.Builder
		for i := range 50 {
			const latency = 5000
			end := i * (latency + c.pause)
			fmt.Fprintln(&text, 0, i*c.step, latency, 0, 1_700_000_000+end/1e6, end%1e6, c.seventh)
		}
		l := &pgbenchLog{clients: map[int]loggedTransaction{}}
		require.NoError(t, l.read(strings.NewReader(text.String())))
		require.Equal(t, c.fixedRate, l.fixedRate(), c.name)
	}
}

func FuzzPgbenchLog(f *testing.F) {
	f.Add("0 81 4621 0 1412881037 912698 3005\n0 82")
	f.Fuzz(func(t *testing.T, text string) {
		l := &pgbenchLog{clients: map[int]loggedTransaction{}}
		if l.read(strings.NewReader(text)) == nil {
			require.LessOrEqual(t, len(l.clients), l.transactions)
		}
	})
}

// Counters whose ratio never changes cannot be told apart.
func TestFitRefusesWhatItCannotSeparate(t *testing.T) {
	var points []point
	for i := range 20 {
		n := float64(100 + i)
		points = append(points, point{n, 8192*n + float64(i%3), n*0.003 + float64(i%2)*0.01})
	}
	_, _, ok := fitTwoCosts(points)
	require.False(t, ok)
}
