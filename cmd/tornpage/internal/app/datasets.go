package app

import (
	"errors"
	"fmt"
	"path/filepath"

	"tornpage/experiments/dbrun/bench"
	"tornpage/faults"
	"tornpage/internal/tempfile"
)

// The environment variables that control the cache of bulk loads.
const (
	loadCacheVar     = "TORNPAGE_LOAD_CACHE"      // a directory, or "off"
	loadCacheSizeVar = "TORNPAGE_LOAD_CACHE_SIZE" // such as 100GiB
)

// LoadCacheDir returns the directory of cached bulk loads, or "" if there is none.
func (a *App) LoadCacheDir() string {
	switch dir := a.Env(loadCacheVar); {
	case dir == "off" || dir == "" && a.CacheDir == "":
		return ""
	case dir != "":
		return dir
	}
	return filepath.Join(a.CacheDir, "tornpage", "loads")
}

// Datasets returns a cache of bulk loads that shows their progress and keeps them between invocations.
func (a *App) Datasets() (c *bench.DatasetCache, err error) {
	c = &bench.DatasetCache{Dir: a.LoadCacheDir(), Progress: a.Progress, Warn: func(text string) { a.Warn("%s", text) }}
	if size := a.Env(loadCacheSizeVar); size != "" {
		if c.Limit, err = faults.ParseBytes(size); err != nil || c.Limit <= 0 {
			return nil, Usage(fmt.Errorf("%s=%s: expected a size such as 100GiB", loadCacheSizeVar, size), "to disable the cache, set "+loadCacheVar+"=off")
		}
	}
	if c.Dir != "" {
		c.Build, _ = ExecutableHash() // without it nothing is cached
	}
	return c, nil
}

// MoreDiskHint says what to do about too little temporary disk space.
const MoreDiskHint = "free some space, set TMPDIR (TMP on Windows) to a directory on a larger disk, or use less data"

// TempFileFailure returns the error to report if err is a failure of a temporary file, or else nil.
func TempFileFailure(err error) error {
	if _, ok := errors.AsType[*tempfile.Error](err); ok {
		return Unknown(err, MoreDiskHint)
	}
	return nil
}
