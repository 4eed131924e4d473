package pgconf

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/faults"
)

func enforce(t *testing.T, text string, served, hasStandby bool) (Config, error) {
	parameters, err := Parse("f.conf", text)
	require.NoError(t, err)
	c, err := Translate(parameters, known, nil)
	require.NoError(t, err)

	err = c.Enforce(Use{Served: served, Has: func(faults.KV) bool { return hasStandby }})
	return c, err
}

func TestUnsupportedValuesAreRefused(t *testing.T) {
	for line, refusedBy := range map[string]string{
		"default_transaction_isolation = 'READ COMMITTED'":              "",
		"default_transaction_isolation = 'repeatable read'":             "study",
		"default_transaction_isolation = serializable":                  "study",
		"default_transaction_read_only = f":                             "",
		"default_transaction_read_only = yes":                           "study",
		"timezone = 'Etc/UTC'":                                          "",
		"timezone = 'Europe/Berlin'":                                    "study",
		"datestyle = 'iso, mdy'":                                        "",
		"datestyle = 'iso, dmy'":                                        "study serve",
		"statement_timeout = 30s":                                       "",
		"statement_timeout = 5":                                         "study",
		"lock_timeout = 0":                                              "",
		"lock_timeout = 10000":                                          "serve",
		"transform_null_equals = on":                                    "study serve",
		"ignore_checksum_failure = on":                                  "serve",
		"synchronous_standby_names = 'a, b'":                            "study serve",
		"synchronous_standby_names = 'ANY 1 (a, b)'":                    "study serve",
		"synchronous_standby_names = 'ANY 1 (a)'":                       "",
		"synchronous_standby_names = '\"a, b\"'":                        "",
		"wal_level = logical":                                           "study serve",
		"rds.logical_replication = 1":                                   "study serve",
		"track_counts = off":                                            "study serve",
		"enable_indexscan = f":                                          "study serve",
		"vacuum_freeze_min_age = 0":                                     "study serve",
		"maintenance_work_mem = 1MB":                                    "study serve",
		"maintenance_work_mem = 2GB":                                    "",
		"archive_timeout = 1":                                           "study serve",
		"archive_timeout = 5min":                                        "",
		"shared_preload_libraries = 'pg_stat_statements, auto_explain'": "",
		"shared_preload_libraries = 'pg_stat_statements, citus'":        "study serve",
		"search_path = app":                                             "study",
		"fsync = off":                                                   "study",
		"restore_command = 'cp /a/%f %p'":                               "study serve",
		"log_statement = all":                                           "",
		"log_statemnt = all":                                            "study serve",
		"wal_consistency_checking = all":                                "study serve",
		"citus.shard_count = 4":                                         "study serve",
		"synchronous_standby_names = 'FIRST 1 (a, b)'":                  "study serve",
		"synchronous_standby_names = 'ANY 2 (a, b, c)'":                 "study serve",
		"synchronous_standby_names = '10(*)'":                           "study serve",
		"restart_after_crash = false":                                   "study serve",
		"max_wal_senders = 0":                                           "study serve",
		"max_wal_senders = 10":                                          "",
		"recovery_min_apply_delay = 0s":                                 "",
		"recovery_min_apply_delay = 5min":                               "study serve",
		"max_standby_streaming_delay = -1":                              "study serve",
	} {
		for _, command := range []string{"study", "serve"} {
			_, err := enforce(t, "\n"+line, command == "serve", true)
			if strings.Contains(refusedBy, command) {
				require.ErrorContains(t, err, "f.conf:2: cannot honour "+strings.Fields(line)[0], command)
			} else {
				require.NoError(t, err, command)
			}
		}
	}

	_, err := enforce(t, "synchronous_standby_names = 'ANY 2 (a, b)'", false, false)
	require.NoError(t, err, "the design has no standby")
}

func TestTimeoutsAreCheckedAgainstTheRun(t *testing.T) {
	c, err := enforce(t, "statement_timeout = 2s\nlock_timeout = 0\ndeadlock_timeout = 1s", false, false)
	require.NoError(t, err)
	require.Equal(t, []string{"lock_timeout", "deadlock_timeout"}, c.Ignored)
	require.Len(t, c.Assumptions, 1)
	require.NoError(t, c.Assumptions[0].Check(1999*time.Millisecond))
	require.ErrorContains(t, c.Assumptions[0].Check(2*time.Second), "f.conf:1: cannot honour statement_timeout = '2s' (a transaction took 2s")
}

func TestFittedWorkloadContainsLogicalWAL(t *testing.T) {
	c, err := Translate([]Parameter{{Name: "wal_level", Value: "logical"}}, known, nil)
	require.NoError(t, err)
	require.NoError(t, c.Enforce(Use{Fitted: true}))
}

func TestSessionsGetTheirDefaults(t *testing.T) {
	c, err := enforce(t, "search_path = 'app'\ndefault_transaction_read_only = yes\njit = on", true, false)
	require.NoError(t, err)
	require.Equal(t, map[string]string{"search_path": "app", "default_transaction_read_only": "on"}, c.SessionDefaults)
	require.Equal(t, []string{"jit"}, c.Ignored)
}

func TestLaterFilesGetNoDefaults(t *testing.T) {
	t.Chdir(t.TempDir())
	for name, text := range map[string]string{
		"lz4.conf": "wal_compression = lz4", "postgresql.conf": "port = 1", "disk.conf": "disk.wal.sync = 1ms", "empty.conf": "",
	} {
		require.NoError(t, os.WriteFile(name, []byte(text), 0o644))
	}

	for names, wantsDefaults := range map[string]bool{
		"lz4.conf": true, "lz4.conf disk.conf": true, "empty.conf disk.conf": true, "disk.conf postgresql.conf": true,
		"small-vm lz4.conf": false, "small-vm postgresql.conf": false, "disk.conf lz4.conf": false, "disk.conf empty.conf": false,
	} {
		files := strings.Fields(names)
		parameters, _, err := Read(files...)
		require.NoError(t, err)
		require.Equal(t, wantsDefaults, len(WithDefaults(files, parameters, FileDefaults, known)) > len(parameters), names)
	}
}
