package whatif

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/study/whatif/pgwal"
	"tornpage/internal/testtier"
)

// toyServer writes the records of random updates and triggers checkpoints as PostgreSQL does.
type toyServer struct {
	pages, updates int
	segments       int           // the distance that max_wal_size allows, in segments of 1 MiB
	timeout        time.Duration // checkpoint_timeout
	step           time.Duration // between updates
}

// analyze runs the workload and passes its records to an analyzer.
func (s toyServer) analyze(t *testing.T, o Options) *Result {
	newType := func(index int, name string, kind pgwal.Kind) *pgwal.Type {
		typ := &pgwal.Type{Rmgr: "Heap", Name: name, Kind: kind, Index: index}
		typ.Base = typ
		return typ
	}
	update, checkpoint := newType(0, "UPDATE", pgwal.Other), newType(1, "CHECKPOINT_ONLINE", pgwal.Checkpoint)
	a, random, changed := newAnalyzer(), rand.New(rand.NewPCG(1, 2)), make([]pgwal.LSN, s.pages)
	info := pgwal.Info{Version: 15, SegmentSize: minSegmentSize, First: 5*minSegmentSize + 300_000}
	lsn, now := info.First, time.Date(2024, 1, 31, 0, 0, 0, 1000, time.UTC)
	write := func(r *pgwal.Record) {
		r.LSN, r.Time, info.Last = lsn, now.UnixMicro(), lsn
		lsn += pgwal.LSN(r.Len + r.Len*24/8168)
		if err := a.addRecord(r); err != nil {
			t.Fatal(err)
		}
	}
	var redo pgwal.LSN
	var redoTime time.Time
	for range s.updates {
		if now = now.Add(s.step); redo == 0 || int(lsn/minSegmentSize-redo/minSegmentSize) >= s.segments || now.Sub(redoTime) >= s.timeout {
			redo, redoTime = lsn, now
			write(&pgwal.Record{Type: checkpoint, Len: 114, Redo: redo, FPW: true})
		}
		b := pgwal.Block{Number: uint32(random.IntN(s.pages)), Payload: 40}
		r := &pgwal.Record{Type: update, Len: 80}
		if changed[b.Number] < redo {
			b.HasImage, b.Image.Len, r.ImageBytes, r.Len = true, 8000, 8000, 8085
		}
		changed[b.Number], r.Blocks = lsn, []pgwal.Block{b}
		write(r)
	}
	res, err := a.result(info, o)
	require.NoError(t, err)
	return res
}

func TestFeedbackMatchesAToyServer(t *testing.T) {
	for name, s := range map[string]toyServer{
		"size only":        {pages: 3000, updates: 20_000, segments: 8, timeout: time.Hour, step: time.Millisecond},
		"timeout intrudes": {pages: 3000, updates: 20_000, segments: 8, timeout: 5 * time.Minute, step: 100 * time.Millisecond},
		"sampled pages":    {pages: 30_000, updates: 300_000, segments: 67, timeout: time.Hour, step: 100 * time.Microsecond},
	} {
		if s.updates > testtier.Pick(20_000, 300_000) {
			continue
		}
		captured := s.analyze(t, Options{})
		require.Equal(t, captured.Activity.Checkpoints-1, captured.Activity.SizeTriggeredCheckpoints, name)
		require.InEpsilon(t, s.step.Seconds()*float64(s.updates), captured.Activity.SpanSeconds, 0.01, name)
		maxWALSize := map[int]int{8: 16, 67: 128}[s.segments]
		for _, factor := range []int{2, 4} {
			s.segments = factor * maxWALSize * 10 / 19
			p, twin := findPrediction(t, captured, fmt.Sprint("max_wal_size x", factor)), s.analyze(t, Options{}).WALBytes
			require.InEpsilon(t, twin, p.WALBytes, 0.1, "%s: %+v", name, p)
			require.True(t, p.Low <= twin && twin <= p.High, "%s: %d is outside %+v", name, twin, p)
		}
	}
}

// A steady workload also puts timed checkpoints equally far apart.
func TestTimedCheckpointsAreNotSizeTriggered(t *testing.T) {
	for pages := 900; pages < 1100; pages += 10 {
		r := toyServer{pages: pages, updates: 8000, segments: 500, timeout: 5 * time.Minute, step: 300 * time.Millisecond}.analyze(t, Options{})
		require.Zero(t, r.Activity.SizeTriggeredCheckpoints, pages)
		require.InDelta(t, 300, r.Activity.CheckpointIntervalSeconds, 0.5)
	}
}

func TestActivityFromText(t *testing.T) {
	const text = `rmgr: Transaction len (rec/tot): 34/34, tx: 1, lsn: 0/02000028, prev 0/0, desc: COMMIT 2024-03-31 01:30:00.000001 CET
rmgr: XLOG len (rec/tot): 24/24, tx: 0, lsn: 0/02000050, prev 0/02000028, desc: SWITCH
rmgr: Transaction len (rec/tot): 34/34, tx: 2, lsn: 0/03000028, prev 0/02000050, desc: ABORT 2024-03-31 03:00:00.000001 CEST; rels: base/5/1
`
	r, err := analyzeText(t, text)
	require.NoError(t, err)
	require.Equal(t, Activity{SpanSeconds: 1800, WALBytesPerHour: 116, SegmentSize: 16 << 20, SegmentBytes: 16<<20 + 34, Switches: 1, SwitchUnusedBytes: 16<<20 - 0x68}, r.Activity)
	require.Contains(t, r.Headline(), "99.9% of the 16 MiB")
}

func TestAdviceFitsTheVersion(t *testing.T) {
	r := analyzeFile(t, "testdata/pg14-rows.tar.gz")
	require.NotRegexp(t, "lz4|zstd|pglz", fmt.Sprint(r.Tables(1)[0]))
	require.Equal(t, r.WALBytes, findPrediction(t, r, "wal_compression=on").WALBytes)
	require.Contains(t, strings.Join(r.Notes(), " "), "base backups from a standby stop working")
}
