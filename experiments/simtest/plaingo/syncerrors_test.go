//go:build linux && (amd64 || arm64)

package plaingo_test

import (
	"log"
	"net/http"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"tornpage/experiments/simtest/plaingo"
)

// syncingServer writes to a file, and syncs it first with firstSync and then in several other ways. It logs which of them fail.
func syncingServer(firstSync func(fd int) error) plaingo.Scenario {
	return readOnly(func() {
		open := func(flags int) int {
			fd, _ := syscall.Open("file", syscall.O_RDWR|syscall.O_CREAT|flags, 0o600)
			return fd
		}
		first, second, synchronous, mapped := open(0), open(0), open(syscall.O_DSYNC), open(0)
		duplicate, _ := syscall.Dup(first)
		syscall.Write(first, []byte("data"))
		mapping, _ := syscall.Mmap(mapped, 0, 4, syscall.PROT_WRITE, syscall.MAP_SHARED)

		var failed []string
		note := func(name string, err error) {
			if err != nil {
				failed = append(failed, name)
			}
		}
		note("first", firstSync(first))
		note("opened-later", syscall.Fsync(open(0)))
		note("duplicate", syscall.Fsync(duplicate))
		for range 2 {
			note("second", syscall.Fdatasync(second))
			_, err := syscall.Write(synchronous, []byte("more"))
			note("O_DSYNC", err)
			note("msync", unix.Msync(mapping, unix.MS_SYNC))
		}
		log.Print("failed: ", failed)
		log.Fatal(http.ListenAndServe(":8080", http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})))
	})
}

func TestEachDescriptionReportsAFailedSyncOnce(t *testing.T) {
	for _, c := range []struct {
		name           string
		firstSync      func(fd int) error
		config, failed string
	}{
		{"fsync", syscall.Fsync, "", "first second O_DSYNC msync"},
		{"stored-setting", syscall.Fsync, "\nconfig fs.sync-errors=call", "first second O_DSYNC msync"},
		// No description has reported the failure of a syncfs, so even a new one does.
		{"syncfs", unix.Syncfs, "", "first opened-later duplicate second O_DSYNC msync"},
	} {
		t.Run(c.name, func(t *testing.T) {
			plan := onlyReads + c.config + "\nafter 1 write.ends on store disk store-m/disk fail-sync"
			replay(t, syncingServer(c.firstSync), plan, `failed: \[`+c.failed+`\]`)
		})
	}
}
