//go:build amd64 || arm64

package crashtest_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/crashtest"
)

func syncPath(name string) error {
	f, err := os.Open(name)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}

// saveWithOS replaces the file "config" through package os.
func saveWithOS(sync bool) crashtest.Test {
	return crashtest.Test{
		SetupDir: func(dir string) error { return os.WriteFile(filepath.Join(dir, "config"), []byte("old"), 0o644) },
		WorkloadDir: func(dir string, ack func(string)) error {
			tmp := filepath.Join(dir, "tmp")
			err := os.WriteFile(tmp, []byte("new"), 0o644)
			if sync {
				err = errors.Join(err, syncPath(tmp))
			}
			if err = errors.Join(err, os.Rename(tmp, filepath.Join(dir, "config")), syncPath(dir)); err == nil {
				fmt.Println("standard output is not an acknowledgement")
				ack("saved\nfor good")
			}
			return err
		},
		CheckDir: func(dir string, acked []string) error {
			data, err := os.ReadFile(filepath.Join(dir, "config"))
			if len(acked) > 1 || len(acked) == 1 && acked[0] != "saved\nfor good" {
				return fmt.Errorf("acknowledged %q", acked)
			} else if err != nil || string(data) == "new" || string(data) == "old" && len(acked) == 0 {
				return err
			}
			return fmt.Errorf("config holds %q", data)
		},
	}
}

func TestWorkloadDir(t *testing.T) {
	crashtest.Run(t, saveWithOS(true))
	f := crashtest.ExpectFailure(t, saveWithOS(false), "config holds")
	require.Equal(t, []string{"write of 3 bytes at offset 0 of tmp"}, f.Lost)
	require.Regexp(t, `of tmp \(write\).*\n +at realdir_linux_test.go:\d+\n`, f.String())
}

// The workload goes on to the rename although the sync has failed.
func TestWorkloadDirWithFailedSync(t *testing.T) {
	test := saveWithOS(true)
	test.Fail = "sync:EIO:1"
	require.Contains(t, crashtest.ExpectFailure(t, test, "config holds").String(), "a sync of tmp failed with EIO")
}

func TestRecoverDir(t *testing.T) {
	test := saveWithOS(true)
	test.RecoverDir = func(dir string) error {
		data, err := os.ReadFile(filepath.Join(dir, "config"))
		return errors.Join(err, os.WriteFile(filepath.Join(dir, "config"), data, 0o644))
	}
	require.Contains(t, crashtest.ExpectFailure(t, test, `config holds ""`).String(), "second crash")
}
