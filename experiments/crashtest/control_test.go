package crashtest_test

import (
	"errors"
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/crashtest"
)

func TestControls(t *testing.T) {
	const rejected = "control: the check failed, as it should, when the last acknowledged work was lost\n" +
		"control: the check failed, as it should, when the workload's syncs were removed\n"

	for _, c := range []struct {
		name   string
		change func(t *testing.T, test *crashtest.Test)
		want   string
	}{
		{"error", func(*testing.T, *crashtest.Test) {}, rejected},
		{"subprocess", func(_ *testing.T, test *crashtest.Test) { test.Subprocess = true }, rejected},
		{"assertion", func(t *testing.T, test *crashtest.Test) {
			check := test.Check
			test.Check = func(fsys *crashtest.FS, acked []string) error {
				if err := check(fsys, acked); err != nil {
					t.Error(err)
				}
				return nil
			}
		}, rejected},
		{"differs in the copy", func(_ *testing.T, test *crashtest.Test) {
			if os.Getenv("CRASHTEST_WORKLOAD") != "" {
				test.Check = func(*crashtest.FS, []string) error { return errors.New("another key") }
			}
		}, "warning: the controls did not run: in a copy of the test process, the check fails on the undamaged files: another key"},
		{"not reached in the copy", func(t *testing.T, _ *crashtest.Test) {
			if os.Getenv("CRASHTEST_WORKLOAD") != "" {
				t.Skip()
			}
		}, "warning: the controls did not run: cannot run this test in a subprocess"},
	} {
		t.Run(c.name, func(t *testing.T) {
			test := saveConfig(safeSave)
			c.change(t, &test)

			result := observe(t, test)
			require.Empty(t, result.failure)
			require.Contains(t, result.logs, c.want)
		})
	}
}

func TestBlindCheckDoesNotPass(t *testing.T) {
	test := saveConfig(safeSave)
	test.Check = func(*crashtest.FS, []string) error { return nil }

	result := observe(t, test)

	require.Contains(t, result.failure, "inconclusive: the check accepts an empty directory")
	require.Contains(t, result.logs, "warning: coverage is incomplete: the check also passes on an empty directory")
}

func TestPartlyBlindCheckDoesNotPass(t *testing.T) {
	t.Run("lost work", func(t *testing.T) {
		test := saveConfig(safeSave)
		check := test.Check
		test.Check = func(fsys *crashtest.FS, _ []string) error { return check(fsys, nil) }
		require.Contains(t, observe(t, test).failure, "cannot see the loss of acknowledged work")
	})

	t.Run("damage", func(t *testing.T) {
		test := saveConfig(safeSave)
		test.AtomicOnly = true
		test.Check = func(fsys *crashtest.FS, _ []string) error {
			_, err := fsys.ReadFile("config")
			return err
		}
		require.Contains(t, observe(t, test).failure, "cannot see a crash that leaves an update half done")
	})
}

func TestRequireComplete(t *testing.T) {
	t.Run("complete", func(t *testing.T) {
		test := saveConfig(safeSave)
		test.RequireComplete = true
		require.Empty(t, observe(t, test).failure)
	})

	t.Run("rebuilt file", func(t *testing.T) {
		test := saveConfig(safeSave)
		save, check := test.Workload, test.Check
		buildIndex := func(fsys *crashtest.FS) error { return fsys.WriteFile("index", []byte("1"), 0o644) }
		test.RequireComplete = true
		test.Workload = func(fsys *crashtest.FS) error { return errors.Join(buildIndex(fsys), save(fsys)) }
		test.Check = func(fsys *crashtest.FS, acked []string) error {
			return errors.Join(buildIndex(fsys), check(fsys, acked))
		}
		require.Empty(t, observe(t, test).failure)
	})

	t.Run("atomic only", func(t *testing.T) {
		test := saveConfig("write tmp 0 1 n; sync tmp; rename tmp config")
		check := test.Check
		test.RequireComplete, test.AtomicOnly = true, true
		test.Check = func(fsys *crashtest.FS, _ []string) error { return check(fsys, nil) }
		require.Empty(t, observe(t, test).failure)
	})

	t.Run("unread file", func(t *testing.T) {
		test := saveConfig(safeSave)
		save := test.Workload
		test.RequireComplete = true
		test.Workload = func(fsys *crashtest.FS) error {
			return errors.Join(fsys.WriteFile("orders", []byte("1"), 0o644), save(fsys))
		}
		require.Contains(t, observe(t, test).failure, "acknowledged changes to orders are lost")
	})
}
