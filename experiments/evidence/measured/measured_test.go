package measured_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/evidence/measured"
)

// TestFiles: every file is there, whole, and what its columns promise.
func TestFiles(t *testing.T) {
	for file, want := range map[string]struct {
		rows    int
		numbers []string
	}{
		measured.WALVolume:      {380, []string{"txns", "stat_wal_bytes", "stat_wal_records", "stat_wal_fpi"}},
		measured.WALCurve:       {60, []string{"txns", "stat_wal_bytes"}},
		measured.WALRmgr:        {1585, []string{"count", "record_bytes", "fpi_bytes"}},
		measured.WALRecords:     {864, []string{"rec_len_without_fpi", "tot_len"}},
		measured.TornPage:       {342, []string{"trial", "block"}},
		measured.Recovery:       {36, []string{"wal_records", "redo_elapsed_s"}},
		measured.RecoveryAgain:  {76, []string{"redo_elapsed_s", "pages_asked_ahead"}},
		measured.OLTPWAL:        {18, []string{"txns", "records", "wal_bytes", "fpi_bytes"}},
		measured.WALDevice:      {6, []string{"txn_per_s", "p99_ms", "wal_bytes_per_txn"}},
		measured.CPUTime:        {45, []string{"server_us_per_txn", "client_us_per_txn"}},
		measured.CPUWaits:       {66, []string{"server_user_us", "client_user_us", "syncs_per_txn"}},
		measured.ImageCPU:       {16, []string{"server_user_us", "server_system_us", "images_per_txn"}},
		measured.WALInsertCPU:   {10, []string{"user_us_per_record"}},
		measured.WALWriteCPU:    {55, []string{"write_cpu_us", "sync_cpu_us"}},
		measured.RealDiskBlind:  {2, []string{"txn_per_s", "p99_ms"}},
		measured.CPUBound12:     {6, []string{"txn_per_s", "p99_ms", "wal_bytes_per_txn"}},
		measured.CPUBound:       {6, []string{"txn_per_s", "p99_ms", "wal_bytes_per_txn"}},
		measured.RealDisk:       {4, []string{"txn_per_s", "p99_ms", "wal_bytes_per_txn"}},
		measured.Paced:          {45, []string{"seconds", "txns", "wal_bytes", "fpi_bytes", "hint_records", "hint_bytes", "analyzes"}},
		measured.RigFlush:       {9, []string{"sync_ms", "iops", "write_and_flush_ms"}},
		measured.CacheSpeed:     {178, []string{"tps"}},
		measured.CacheBehaviour: {159, nil},
		measured.GroupCommit:    {28, []string{"clients", "commits_per_sync"}},
	} {
		rows := measured.Read(file)
		require.Equal(t, want.rows, len(rows), file)
		for _, r := range rows {
			for _, column := range want.numbers {
				if r.Has(column) {
					require.GreaterOrEqual(t, r.Float(column), 0.0)
				}
			}
		}
	}
}

func TestRowsNameWhatIsWrong(t *testing.T) {
	r := measured.Read(measured.WALVolume)[0]
	require.Equal(t, int64(500), r.Int("txns"))
	require.False(t, r.On("data_checksums"))
	require.PanicsWithValue(t, `postgres-fpw.csv has no column "x"`, func() { r.Text("x") })
	require.PanicsWithError(t, `postgres-fpw.csv, line 2, script: strconv.ParseInt: parsing "tpcb": invalid syntax`, func() { r.Int("script") })
}
