package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// replayingStandby is the asynchronous standby of a case with replay=on.
type replayingStandby struct {
	port, data string
	cache      *pageCache

	// Once they are measured: transactions replayed per second, and MiB of its tables in the page cache.
	rate, cachedMB float64
}

// queryStandby returns the single row of a query on the standby.
func (p *postgres) queryStandby(ctx context.Context, query string) (string, error) {
	for {
		row, err := p.client(ctx, "psql", "-p", p.standby.port, "-XAtq", "-c", query)
		if err == nil || !strings.Contains(err.Error(), "conflict with recovery") { // replay cancels slow queries
			return row, err
		}
	}
}

// awaitStandby waits until the standby has replayed everything, and leaves it no dirty pages.
func (p *postgres) awaitStandby(ctx context.Context) error {
	lsn, err := p.client(ctx, "psql", "-XAtq", "-c", "select pg_current_wal_flush_lsn()")
	for caughtUp := "f"; err == nil && caughtUp != "t"; time.Sleep(100 * time.Millisecond) {
		caughtUp, err = p.queryStandby(ctx, fmt.Sprintf("select pg_last_wal_replay_lsn() >= '%s'", lsn))
	}
	if err != nil {
		return err
	}

	if _, err := p.queryStandby(ctx, "checkpoint"); err != nil {
		return err
	}
	return run(ctx, "sync", "--file-system", p.standby.data)
}

// replayPosition returns the standby's clock in seconds, and the next transaction ID that it will see end.
func (p *postgres) replayPosition(ctx context.Context) (seconds, xid float64, err error) {
	row, err := p.queryStandby(ctx, "select extract(epoch from clock_timestamp()), pg_snapshot_xmax(pg_current_snapshot())")
	if err == nil {
		_, err = fmt.Sscanf(row, "%g|%g", &seconds, &xid)
	}
	return seconds, xid, err
}

// measureReplay runs the workload, and counts the transactions that the standby replays meanwhile.
func (p *postgres) measureReplay(ctx context.Context) (latencies, error) {
	began, firstXID, err := p.replayPosition(ctx)
	if err != nil {
		return latencies{}, err
	}

	l, err := p.runClients(ctx, p.Seconds, "latency")
	cacheErr := p.standby.measureCache()
	ended, lastXID, positionErr := p.replayPosition(ctx)

	p.standby.rate = round((lastXID-firstXID)/(ended-began), 1)
	return l, errors.Join(err, cacheErr, positionErr)
}

// limitStandbyCache gives the standby's tables a page cache of the case's size, and fills it as
// a study does. WAL stays in memory, and takes none of that cache.
func (p *postgres) limitStandbyCache(ctx context.Context) error {
	const prewarm = "select sum(pg_prewarm(oid, '%s')) from (select oid from pg_class where oid >= 16384 order by relpages desc) r"
	const replayers = "select pid from pg_stat_activity where backend_type in ('startup', 'checkpointer', 'background writer')"
	s := &p.standby

	// Shared buffers would count against the limit if they were first used under it.
	if _, err := p.queryStandby(ctx, fmt.Sprintf(prewarm, "buffer")); err != nil {
		return err
	}
	pids, err := p.queryStandby(ctx, replayers)
	if err != nil {
		return err
	}
	pidFile, err := os.ReadFile(filepath.Join(s.data, "postmaster.pid"))
	if err != nil {
		return err
	}
	postmaster, _, _ := strings.Cut(string(pidFile), "\n")

	// The receiver's writes end within blocks, each of which it would otherwise have to read first.
	if err := pinFiles(filepath.Join(s.data, "pg_wal", "0*"), p.undo); err != nil {
		return err
	}

	for _, name := range s.tableFiles() {
		if err := evictFile(name); err != nil {
			return err
		}
	}
	if err := s.cache.limit(append(strings.Fields(pids), postmaster)); err != nil {
		return err
	}
	_, err = p.queryStandby(ctx, fmt.Sprintf(prewarm, "prefetch"))
	return err
}

// tableFiles returns the files of the standby's own tables and indexes.
func (s *replayingStandby) tableFiles() []string {
	files, _ := filepath.Glob(filepath.Join(s.data, "base", "*", userRelations))
	return files
}

// measureCache records how much of the standby's tables is in the page cache.
func (s *replayingStandby) measureCache() error {
	var total int64
	for _, name := range s.tableFiles() {
		bytes, err := residentBytes(name)
		if err != nil && !errors.Is(err, os.ErrNotExist) { // a checkpoint removes the file of a rewritten table
			return err
		}
		total += bytes
	}
	s.cachedMB = round(float64(total)/(1<<20), 1)
	return nil
}
