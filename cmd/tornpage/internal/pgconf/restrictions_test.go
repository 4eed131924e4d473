package pgconf

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/faults"
)

func enforce(t *testing.T, text string, served, hasStandby bool) (Config, error) {
	parameters, err := Parse("f.conf", text)
	require.NoError(t, err)
	c, err := Translate(parameters, known, nil)
	require.NoError(t, err)

	err = c.Enforce(served, func(faults.KV) bool { return hasStandby })
	return c, err
}

func TestUnsupportedValuesAreRefused(t *testing.T) {
	for line, refusedBy := range map[string]string{
		"default_transaction_isolation = 'READ COMMITTED'":  "",
		"default_transaction_isolation = 'repeatable read'": "study",
		"default_transaction_isolation = serializable":      "study serve",
		"default_transaction_read_only = f":                 "",
		"default_transaction_read_only = yes":               "study",
		"timezone = 'Etc/UTC'":                              "",
		"timezone = 'Europe/Berlin'":                        "serve",
		"datestyle = 'iso, mdy'":                            "",
		"datestyle = 'iso, dmy'":                            "serve",
		"statement_timeout = 30s":                           "",
		"statement_timeout = 5":                             "study",
		"lock_timeout = 0":                                  "",
		"lock_timeout = 10000":                              "serve",
		"transform_null_equals = on":                        "serve",
		"ignore_checksum_failure = on":                      "serve",
		"synchronous_standby_names = 'a, b'":                "",
		"synchronous_standby_names = 'FIRST 1 (a, b)'":      "",
		"synchronous_standby_names = 'ANY 2 (a, b, c)'":     "study serve",
		"synchronous_standby_names = '10(*)'":               "study serve",
		"restart_after_crash = false":                       "study serve",
		"max_wal_senders = 0":                               "study serve",
		"max_wal_senders = 10":                              "",
		"recovery_min_apply_delay = 0s":                     "",
		"recovery_min_apply_delay = 5min":                   "study serve",
		"max_standby_streaming_delay = -1":                  "serve",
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
