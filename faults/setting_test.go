package faults_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/faults"
)

func TestNormalizeSetting(t *testing.T) {
	known := strings.Fields("fpw pool.pages wal.buffer wal.compression checkpoint.time checkpoint.target checkpoint.bytes rows.per-page wal.commit-delay")
	for typed, want := range map[string]string{
		"FPW = ON":                "fpw=on",
		"full_page_writes=off;":   "fpw=off",
		"rows_per_page=2":         "rows.per-page=2",
		"shared_buffers='128 MB'": "pool.pages=16384",
		"commit_delay=100":        "wal.commit-delay=100us",
		"fsync=off": `fsync is no setting, because the engine always syncs. To see what fsync=off can lose, ` +
			`make a disk ignore syncs with the fault lost-sync, as in "at 0s disk db-m/wal lost-sync" for the design local, and then cut the power`,
		"shared_buffers=128":               "pool.pages=128",
		"wal_buffers=4":                    "wal.buffer=32KiB",
		`wal_buffers="16MB"`:               "wal.buffer=16MB",
		"wal_compression=on":               "wal.compression=pglz",
		"checkpoint_timeout=30":            "checkpoint.time=30s",
		"checkpoint_timeout=5min":          "checkpoint.time=5min",
		"checkpoint_completion_target=0.9": "checkpoint.target=90",
		"checkpoint_completion_target=90":  `checkpoint_completion_target: expected a fraction from 0 to 1 with at most two decimals, found "90"`,
		"shared_buffers=9kB":               "shared_buffers: 9kB is not a multiple of the 8kB page size",
		"shared_bufers=1":                  `unknown setting "shared_bufers"; did you mean "shared_buffers"?`,
		"max_wal_size=1GB": `max_wal_size has no exact equivalent; did you mean "checkpoint.bytes"? ` +
			"It sets the WAL between checkpoints: max_wal_size / (1 + checkpoint_completion_target)",
	} {
		key, value, _ := strings.Cut(typed, "=")
		kv, err := faults.NormalizeSetting(faults.KV{Key: key, Value: value}, known)
		got := kv.Key + "=" + kv.Value
		if err != nil {
			got = err.Error()
		}
		require.Equal(t, want, got, typed)
	}
}

// Another engine may use a PostgreSQL name for a setting of its own.
func TestKnownKeyIsNotTranslated(t *testing.T) {
	own := faults.KV{Key: "shared_buffers", Value: "1MB"}
	kv, err := faults.NormalizeSetting(own, []string{"pool.pages", own.Key})
	require.NoError(t, err)
	require.Equal(t, own, kv)
}
