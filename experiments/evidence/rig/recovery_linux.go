package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strconv"

	"golang.org/x/sys/unix"
)

// timeRecovery stops the primary without a checkpoint, empties the page cache, and starts it
// again on the limited disks. It returns the seconds from the start of redo until the server
// took connections. The disks must not be limited when it is called.
func (p *postgres) timeRecovery(ctx context.Context) (seconds float64, err error) {
	if err := p.runAsOwner(ctx, "pg_ctl", "-D", p.data, "-m", "immediate", "stop"); err != nil {
		return 0, err
	}
	logging := map[string]string{"log_line_prefix": "%n ", "recovery_init_sync_method": "syncfs"}
	if err := addParameters(filepath.Join(p.data, "postgresql.auto.conf"), logging); err != nil {
		return 0, err
	}
	for _, mount := range p.mounts {
		if err := evictFiles(ctx, mount); err != nil {
			return 0, err
		}
	}

	// Other cases run at the same time, so this server does not go on the shared cleanup stack.
	var undo cleanup
	defer func() {
		_, unlimitErr := p.askDisks(unlimitRequest)
		err = errors.Join(err, unlimitErr, undo.unwind())
	}()
	if _, err := p.askDisks(limitRequest); err != nil {
		return 0, err
	}
	port, err := p.startServer(ctx, p.data, &undo)
	if err != nil {
		return 0, err
	}

	log, err := os.ReadFile(p.logFile(port))
	if err != nil {
		return 0, err
	}
	return parseRecoveryTime(string(log))
}

// evictFiles writes the files of a file system to its disk, and drops them from the page cache.
func evictFiles(ctx context.Context, mount string) error {
	if err := run(ctx, "sync", "--file-system", mount); err != nil {
		return err
	}
	return filepath.WalkDir(mount, func(name string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return err
		}
		return evictFile(name)
	})
}

// evictFile drops the clean pages of a file from the page cache.
func evictFile(name string) error {
	f, err := os.Open(name)
	if err != nil {
		return err
	}
	defer f.Close()
	return unix.Fadvise(int(f.Fd()), 0, 0, unix.FADV_DONTNEED)
}

var recoveryLog = regexp.MustCompile(`(?ms)^([\d.]+) LOG:  redo starts.*^([\d.]+) LOG:  database system is ready to accept`)

// parseRecoveryTime reads a server log whose lines begin with the time in seconds.
func parseRecoveryTime(log string) (float64, error) {
	times := recoveryLog.FindStringSubmatch(log)
	if times == nil {
		return 0, fmt.Errorf("the server's log shows no recovery:\n%s", lastLines(log))
	}
	began, beganErr := strconv.ParseFloat(times[1], 64)
	ended, endedErr := strconv.ParseFloat(times[2], 64)
	return round(ended-began, 2), errors.Join(beganErr, endedErr)
}
