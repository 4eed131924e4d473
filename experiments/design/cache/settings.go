package cache

import (
	"fmt"
	"net"
	"time"

	"tornpage/engine/querycache"
	"tornpage/experiments/scenario"
)

const (
	safeListKey   = "cache_safe_memqcache_table_list"
	unsafeListKey = "cache_unsafe_memqcache_table_list"
	emptyList     = "''"
)

type settings struct {
	querycache.Config
	proxies              int
	slowRead             time.Duration
	safeList, unsafeList string
}

func readSettings(v *scenario.Values) (s settings) {
	setting := func(key, help string) scenario.Field { return v.Config(key, help).Runtime() }
	s.OIDDir = oidDisk
	s.Pgpool = setting("cache.mode", "safe never serves a stale row; pgpool invalidates as pgpool-II does").Choice("safe", "safe", "pgpool") == "pgpool"
	s.proxies = int(setting("cache.proxies", "proxies that clients use; 0: two in safe mode, one in pgpool mode").Sometimes("1").Measured("1").Unscaled().Int(0, 0, 16))
	s.Lease = setting("cache.lease", "safe mode: how long an unreachable proxy can delay a commit").
		SoftTimeout().Draw("40ms", "10ms", "100ms").Measured("250ms").Unscaled().Duration(40*time.Millisecond, time.Millisecond, 10*time.Second)
	s.Timeout = setting("cache.timeout", "how long a proxy waits for memcached or a lease").
		SoftTimeout().Draw("30ms", "5ms").Measured("500ms").Unscaled().Duration(30*time.Millisecond, time.Millisecond, time.Minute)
	s.slowRead = setting("cache.slow-read", "half of the key-value reads take up to this much longer, like expensive queries").
		Needs(scenario.Keys).Draw("20ms", "0s", "5ms").Unscaled().Duration(0, 0, time.Second)
	s.Disabled = !setting("memory_cache_enabled", "off: the proxies only relay").Sometimes("off").Bool(true)
	if setting("memqcache_method", "where results are stored").Draw("shmem", "memcached").Choice("shmem", "shmem", "memcached") == "memcached" {
		s.Memcached = MemcachedName
	}
	s.TotalSize = setting("memqcache_total_size", "size of the shared memory, or of the simulated memcached").Sometimes("1MiB").ScaledTo(4<<20).Bytes(64<<20, 512, 1<<36)
	s.BlockSize = int(setting("memqcache_cache_block_size", "unit of allocation and eviction").Sometimes("512KiB").Unscaled().Bytes(1<<20, 512, 1<<30))
	s.MaxItems = int(setting("memqcache_max_num_cache", "most results in the store").Draw("1000000", "16").ScaledTo(1000).Int(1_000_000, 1, 1<<30))
	s.MaxResult = int(setting("memqcache_maxcache", "largest result that is cached").Sometimes("64").Unscaled().Bytes(400<<10, 0, 1<<30))
	s.Expire = time.Second * time.Duration(setting("memqcache_expire", "seconds until a result expires; 0: never").Draw("0", "1").Unscaled().Int(0, 0, 30*24*3600))
	s.NoInvalidation = !setting("memqcache_auto_cache_invalidation", "pgpool mode: delete a table's results when it is written").Bool(true)
	const patterns = "comma-separated regular expressions"
	s.safeList = setting(safeListKey, "views and unlogged tables to cache nevertheless").Text(emptyList, patterns)
	s.unsafeList = setting(unsafeListKey, "tables and views never to cache").Sometimes("t2,public.tally").Text(emptyList, patterns)
	return s
}

// MemcachedAddress returns the host and port of the real memcached for a served database.
func MemcachedAddress(v *scenario.Values) string {
	setting := func(key, help string) scenario.Field { return v.Config(key, help).In(scenario.Served).Runtime() }
	return net.JoinHostPort(setting("memqcache_memcached_host", "host of memcached").Text("localhost", "a host name or address"),
		fmt.Sprint(setting("memqcache_memcached_port", "port of memcached").Unscaled().Int(11211, 1, 65535)))
}

func checkedSettings(v *scenario.Values) (s settings, err error) {
	s = readSettings(v)
	if s.SafeTables, err = querycache.ParseTableList(s.safeList); err != nil {
		return s, fmt.Errorf("%s: %w", safeListKey, err)
	}
	if s.UnsafeTables, err = querycache.ParseTableList(s.unsafeList); err != nil {
		return s, fmt.Errorf("%s: %w", unsafeListKey, err)
	}
	switch {
	case s.proxies > 0:
	case s.Pgpool: // several pgpools never see each other's writes, which would hide subtler failures
		s.proxies = 1
	default:
		s.proxies = targetedProxies
	}
	return s, s.Check()
}

// Config returns the cache's configuration under a plan's settings.
func Config(v *scenario.Values) (querycache.Config, error) {
	s, err := checkedSettings(v)
	return s.Config, err
}
