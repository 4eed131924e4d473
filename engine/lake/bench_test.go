package lake

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/engine/host"
	"tornpage/engine/page"
	"tornpage/engine/wal"
)

// withPages writes pages that each have a chain of deltas, lets them reach layer
// files, and calls f.
func withPages(t testing.TB, pages, deltas int, f func(host.Machine, Config, *Writer) error) {
	cfg := testConfig()
	cfg.FlushInterval, cfg.Timeout = time.Second, time.Second
	c := newCluster(t, cfg)
	c.BootAll()
	err := c.on("db1", 1000*time.Hour, func(m host.Machine) error {
		w := NewWriter(m, cfg, Main)
		must(w.Open())
		var p page.Page
		var mtr wal.MTR
		for i := range pages * (deltas + 1) {
			id := page.ID{Rel: 16384, Block: uint32(i / (deltas + 1))}
			if wal.Generic(&mtr, 0); i%(deltas+1) == 0 {
				p.Init(4096)
				wal.GenericInit(&mtr, 0, id, &p)
			} else {
				p[page.Size-1]++
				wal.GenericChange(&mtr, 0, id, &p, wal.Range{From: 4096, To: page.Size})
			}
			mtr.Build(0)
			must(w.Append(&mtr, 0))
		}
		m.Sleep(3 * cfg.FlushInterval)
		return f(m, cfg, w)
	})
	require.Nil(t, c.Failure())
	require.NoError(t, err)
}

// One page's chain cannot be split across layer files, so its file spans several objects.
func TestLayerFileLargerThanAnObject(t *testing.T) {
	const deltas = 2100
	var p page.Page
	withPages(t, 1, deltas, func(m host.Machine, cfg Config, w *Writer) error {
		if err := NewAdmin(m, cfg).MoveShard(0, "ps2"); err != nil {
			return err
		}
		m.Sleep(cfg.Timeout)
		return w.ReadPage(page.ID{Rel: 16384}, w.Durable(), 0, &p)
	})
	require.EqualValues(t, deltas%256, p[page.Size-1])
}

func BenchmarkGetPage(b *testing.B) {
	for _, deltas := range []int{0, 16, 64, 256, 1024} {
		b.Run(fmt.Sprint("deltas=", deltas), func(b *testing.B) {
			withPages(b, 1, deltas, func(_ host.Machine, _ Config, w *Writer) error {
				var p page.Page
				for b.Loop() {
					must(0, w.ReadPage(page.ID{Rel: 16384}, w.Durable(), 0, &p))
				}
				return nil
			})
		})
	}
}

// BenchmarkBranch creates a branch, opens a compute on it and deletes it.
func BenchmarkBranch(b *testing.B) {
	for _, pages := range []int{100, 1000, 10_000} {
		b.Run(fmt.Sprint("pages=", pages), func(b *testing.B) {
			withPages(b, pages, 0, func(m host.Machine, cfg Config, w *Writer) error {
				admin, began := NewAdmin(m, cfg), m.Now()
				for b.Loop() {
					id := must(admin.CreateBranch("b", Main, w.Durable()))
					branch := NewWriter(m, cfg, id)
					must(branch.Open())
					must(branch.Suspend())
					must(0, admin.DeleteBranch(id))
				}
				b.ReportMetric((m.Now()-began).Seconds()*1000/float64(b.N), "simulated-ms/op")
				return nil
			})
		})
	}
}
