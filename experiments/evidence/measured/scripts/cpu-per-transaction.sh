#!/usr/bin/env bash
# Measures the CPU time that PostgreSQL's backends and pgbench spend per transaction,
# and prints the rows of postgres-cpu.csv. It takes about one CPU-minute on Linux.
#
#   cpu-per-transaction.sh BINDIR DIR     (not as root)
#
# BINDIR has initdb, pg_ctl, psql and pgbench (14 or later), and DIR is a new directory.
set -euo pipefail
if [ $# != 2 ]; then sed -n '2,7s/^# \?//p' "$0" >&2 && exit 64; fi
PATH=$(realpath "$1"):$PATH
mkdir "$2" && cd "$2"
export PGHOST=$PWD PGUSER=postgres PGDATABASE=postgres LC_ALL=C
trap 'pg_ctl -s -D data -m immediate stop; rm -rf data' EXIT

variables='\set aid random(1, 1000000)
\set tid random(1, 100)
\set bid (:tid - 1) / 10 + 1
\set delta random(-5000, 5000)'
statements='BEGIN;
UPDATE pgbench_accounts SET abalance = abalance + :delta WHERE aid = :aid;
SELECT abalance FROM pgbench_accounts WHERE aid = :aid;
UPDATE pgbench_tellers SET tbalance = tbalance + :delta WHERE tid = :tid;
UPDATE pgbench_branches SET bbalance = bbalance + :delta WHERE bid = :bid;
INSERT INTO pgbench_history (tid, bid, aid, delta, mtime) VALUES (:tid, :bid, :aid, :delta, CURRENT_TIMESTAMP);
END;'
printf '%s\n' "$variables" "$statements" >tpcb.sql
printf '%s\n' "$variables" 'UPDATE pgbench_accounts SET abalance = abalance + 1 WHERE aid = :aid;' >update.sql
printf '%s\n' "$variables" 'SELECT abalance FROM pgbench_accounts WHERE aid = :aid;' >select.sql

initdb -D data -U postgres -A trust -E UTF8 --no-sync >/dev/null
pg_ctl -s -w -D data -l server.log -o "-h '' -k '$PWD' -c shared_buffers=512MB -c max_connections=300 \
	-c synchronous_commit=off -c full_page_writes=off -c autovacuum=off -c checkpoint_timeout=1h -c max_wal_size=8GB" start
pgbench -i -q -s 10 2>/dev/null
psql -XqAt -c 'UPDATE pgbench_accounts SET abalance = 1 WHERE aid % 61 = 0' -c VACUUM -c CHECKPOINT
postmaster=$(head -1 data/postmaster.pid)

# backend_seconds waits until all backends have exited, and prints their total CPU time.
backend_seconds() {
	while ps --ppid "$postmaster" -o args= | grep -q -e '\[local\]' -e defunct; do sleep 0.1; done
	awk -v hz="$(getconf CLK_TCK)" '{ print ($16 + $17) / hz }' "/proc/$postmaster/stat"
}

# run prints the CPU seconds of the backends and of pgbench for one run of pgbench.
run() {
	local before client TIMEFORMAT='%3U %3S'
	before=$(backend_seconds)
	client=$({ time pgbench -n "$@" >/dev/null; } 2>&1)
	echo "$before $(backend_seconds) $client" | awk '{ print $2 - $1, $3 + $4 }'
}

# measure subtracts a short run from a long one, which leaves out connecting and preparing.
measure() {
	local script=$1 protocol=$2 clients=$3 transactions=$4 short long
	psql -XqAt -c 'VACUUM pgbench_branches, pgbench_tellers'
	short=$(run -f "$script.sql" -M "$protocol" -c "$clients" -t 8)
	long=$(run -f "$script.sql" -M "$protocol" -c "$clients" -t $((8 + transactions / clients)))
	echo "$short $long" | awk -v n="$transactions" -v key="$round,$script,$protocol,$clients" -v busy="$(cut -d' ' -f1 /proc/loadavg)" \
		'{ printf "%s,%d,%.1f,%.1f,%s\n", key, n, 1e6 * ($3 - $1) / n, 1e6 * ($4 - $2) / n, busy }'
}

echo round,script,protocol,clients,txns,server_us_per_txn,client_us_per_txn,load_average
for round in 1 2 3 4 5; do
	for protocol in prepared simple; do
		measure update "$protocol" 1 4096
		measure select "$protocol" 1 4096
		measure tpcb "$protocol" 1 1024
	done
	for clients in 8 64 256; do
		measure select prepared "$clients" 8192
	done
done
