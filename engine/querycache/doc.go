// Package querycache is a proxy that caches query results, modelled on pgpool-II's
// in-memory query cache. Each proxy process calls ServeProxy, and the writer serves
// the backend that Attach returns.
//
// This package is not supported API and may change in any release.
//
// # Safe mode
//
// Deleting results after a commit cannot be safe: the proxy may crash first, the
// deletion may be lost, and a slow SELECT may store its result afterwards. Safe mode
// validates a result when it is served instead, using leases.
//
//	Q1  A result carries the tables it read and the writer's logical clock from before
//	    it read them. Every result also depends on the catalog, and so on privileges.
//	Q2  A proxy serves a result only while it holds an unexpired lease on all those
//	    tables, and no commit to them has ended since the result's stamp.
//	Q3  Before a commit, the writer revokes the leases on its tables, and waits until
//	    each is released or has expired. It grants none until the outcome is known.
//	Q4  Each start of a writer is a new epoch, in which older results are invalid. It
//	    answers nothing for the length of one lease. A deposed writer grants no lease.
//	Q5  A proxy counts a lease from when it asked, and drops it with its connection.
//	Q6  A transaction that has written, or that reads at repeatable read, neither uses
//	    nor fills the cache. The key includes the user, the role and session settings.
//
// By Q2 and Q3, no commit to a hit's tables has been in progress between the stamp and
// the check, so the database would return the same rows at the moment of the check.
// That holds whatever the store loses or delays, and whichever process crashes. It
// assumes that a proxy's monotonic clock is at most 10% slower than the writer's, and
// that all commits pass through one writer at a time.
//
// Safe mode costs one round trip for the first hit after a write, and one for the first write after
// a hit. An unreachable proxy delays commits by up to 1.125 times the lease, and a writer waits that
// long when it starts.
//
// # pgpool mode
//
// pgpool mode deletes a table's results after a commit that names the table, as pgpool-II does.
// It returns wrong rows in these situations, and safe mode in none of them:
//
//   - A slow SELECT ends after a write. Its result is stale until the next write.
//   - A trigger or cascade writes a table, a view's table changes, or a table is renamed.
//   - A write or REVOKE goes through another proxy, or through none.
//   - A session has another search_path, or a temporary table of the same name. It gets another
//     table's rows.
//   - A transaction reads at repeatable read. It may see rows that are newer than its snapshot.
//   - A proxy that uses memcached crashes during a commit, or memcached is unreachable for a while.
//   - The writer restarts or fails over, and leaves a commit unanswered.
//
// In both modes, the proxy trusts what memcached returns, and "SHOW pool_cache" gives its hits and misses.
//
// # What is cached
//
// A successful SELECT is stored when its transaction commits. The key holds the user, the
// database, the time zone, the text, and any parameters and formats. A transaction that has written
// gets no hits. These are not cached:
//
//   - Volatile functions such as now(), FOR UPDATE, catalog queries, and texts that begin
//     with /*NO QUERY CACHE*/.
//   - Temporary tables, and relations in cache_unsafe_memqcache_table_list.
//   - Unlogged tables and, in pgpool mode, views, unless they are in
//     cache_safe_memqcache_table_list.
//   - Several statements in one Query or before one Sync, named portals, and an Execute with
//     a row limit.
//
// # Limits
//
//   - In safe mode any DDL, TRUNCATE or GRANT invalidates all results. After a commit whose
//     outcome the writer does not know, its tables stay uncached until the writer restarts.
//   - On ndb, proxies use only the first SQL node. Safe mode assumes that commits in flight
//     when that node crashes end within one lease of its restart.
//   - Reads from replicas bypass the cache. A prepared statement's first execution in each
//     session is a miss, and a hit leaves no portal behind.
//   - A proxy buffers a result that its client is slow to read.
//   - Unlike pgpool-II, pgpool mode has the time zone in its keys.
//   - Unlike pgpool-II, pgpool mode keeps using memcached after an error, and has no
//     memqcache_oiddir: those files are on the proxy's disk oiddir. Like pgpool-II, it
//     flushes the whole memcached on ALTER TABLE and REVOKE.
//   - Unlike pgpool-II, a proxy does not pool connections or balance reads across servers,
//     and no command empties the cache.
//
// # Design decisions
//
//   - Safe mode tracks commits in the writer, below SQL. Only there are triggers, direct
//     writes and the outcome of a crashed proxy's commit visible. Rejected: version counters
//     in memcached, which can lose them, and version rows, which serialize a table's
//     commits.
//   - The proxy parses no SQL. The server reports what each statement read and wrote, so a
//     hit is a hash and a copy.
//
// Reading order, below internal: cache, lease, store, native, sqlproxy.
package querycache
