package estimate_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/engine/page"
	"tornpage/model/estimate"
)

// onVolume returns pgbench on a volume with 3,000 IOPS and 125 MB/s, with Linux's and PostgreSQL's defaults.
func onVolume(pages float64) (estimate.Workload, estimate.System) {
	w, s := pgbench(pages)
	s.Clients, s.Flush, s.Checkpoint.Target = 16, estimate.Cost{Flush: 1e-3, Byte: 1 / 125e6}, 0.9
	s.Data = estimate.DataDisk{Request: 1.0 / 3000, Transfer: page.Size / 125e6, Sync: 1e-3, Queue: 32, Merge: 128, FlushAfter: 32, Writeback: 30}
	return w, s
}

func TestCommitsWaitBehindCheckpointOnSharedDisk(t *testing.T) {
	w, s := onVolume(1e9)
	separate := estimate.Predict(w, s, estimate.Window{})
	s.Data.Shared = true
	shared := estimate.Predict(w, s, estimate.Window{})
	require.Equal(t, estimate.SharedDisk, shared.Bottleneck)
	// While the checkpoint fills the queue, a flush waits for 28 requests and takes half of the 16
	// clients. That lasts until the device has written one page for each transaction.
	const crowded = 8 / (28.0/3000 + 1e-3 + 8*8500/125e6)
	const pagesPerSecond = 3000 - crowded/8
	crowdedShare := separate.Throughput / (pagesPerSecond + separate.Throughput - crowded)
	require.InEpsilon(t, crowdedShare*pagesPerSecond, shared.Throughput, 0.15)
	require.Greater(t, separate.Distance, 1.5*s.Checkpoint.Bytes, "3,000 IOPS cannot keep up with that")
}

func TestHeldCheckpointKeepsItsDistance(t *testing.T) {
	w, s := onVolume(1e9)
	s.Checkpoint.Hold = true
	p := estimate.Predict(w, s, estimate.Window{})
	require.InEpsilon(t, s.Checkpoint.Bytes, p.Distance, 0.001)
	require.InEpsilon(t, 3000, p.Throughput, 0.1, "one random write per transaction")
	require.InEpsilon(t, page.Size, p.DataWriteBytes, 0.01)
}

func TestDoubleWriteRing(t *testing.T) {
	w, s := onVolume(1e9)
	w.Changed[0].ImageBytes, s.PoolPages, s.Checkpoint = 0, 1000, estimate.Checkpoint{}
	s.Data.Request = 0
	plain := estimate.Predict(w, s, estimate.Window{})
	s.Data.Batch, s.Data.Ring, s.Data.Transfer = 128, 8192, 1e-3
	doubled := estimate.Predict(w, s, estimate.Window{})
	require.InEpsilon(t, page.Size, plain.DataWriteBytes, 0.01)
	require.InEpsilon(t, 2*page.Size, doubled.DataWriteBytes, 0.01)
	require.Equal(t, estimate.DoubleWrite, doubled.Bottleneck)
	require.InEpsilon(t, 500, doubled.Throughput, 0.02, "each eviction is two transfers")
}
