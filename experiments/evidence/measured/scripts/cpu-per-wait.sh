#!/usr/bin/env bash
# Measures how PostgreSQL's CPU time per transaction grows with clients, cores and waits, and
# prints the rows of postgres-cpu-waits.csv. It takes 150 s of an idle Linux machine
# with two cores.
#
#   cpu-per-wait.sh BINDIR DIR     (not as root)
#
# BINDIR has initdb, pg_ctl, psql and pgbench (14 or later), and DIR is a new directory on a fast disk.
set -euo pipefail
if [ $# != 2 ]; then sed -n '2,8s/^# \?//p' "$0" >&2 && exit 64; fi
PATH=$(realpath "$1"):$PATH
mkdir "$2" && cd "$2"
export PGHOST=$PWD PGUSER=postgres PGDATABASE=postgres LC_ALL=C
trap 'pg_ctl -s -D data -m immediate stop; rm -rf data' EXIT
seconds=2

# Only a tenth of the accounts are used, so that a new backend soon has their pages mapped.
account='\set aid random(1, 100000)'
transfer='\set bid (:tid - 1) / 10 + 1
\set delta random(-5000, 5000)
\startpipeline
BEGIN;
UPDATE pgbench_accounts SET abalance = abalance + :delta WHERE aid = :aid;
SELECT abalance FROM pgbench_accounts WHERE aid = :aid;
UPDATE pgbench_tellers SET tbalance = tbalance + :delta WHERE tid = :tid;
UPDATE pgbench_branches SET bbalance = bbalance + :delta WHERE bid = :bid;
INSERT INTO pgbench_history (tid, bid, aid, delta, mtime) VALUES (:tid, :bid, :aid, :delta, CURRENT_TIMESTAMP);
END;
\endpipeline'
printf '%s\n' "$account" '\set tid random(1, 100)' "$transfer" >tpcb.sql
printf '%s\n' "$account" '\set tid 10 * :client_id + random(1, 10)' "$transfer" >own-branch.sql
printf '%s\n' "$account" 'UPDATE pgbench_accounts SET abalance = abalance + 1 WHERE aid = :aid;' >update.sql
echo 'UPDATE pgbench_branches SET bbalance = bbalance + 1 WHERE bid = 1;' >one-row.sql

initdb -D data -U postgres -A trust -E UTF8 --no-sync >/dev/null
pg_ctl -s -w -D data -l server.log -o "-h '' -k '$PWD' -c shared_buffers=512MB -c full_page_writes=off \
	-c autovacuum=off -c checkpoint_timeout=1h -c max_wal_size=8GB" start
postmaster=$(head -1 data/postmaster.pid)
auxiliaries=$(pgrep -c -P "$postmaster")
pgbench -i -q -s 10 2>/dev/null
psql -XqAt -c 'UPDATE pgbench_accounts SET abalance = 1 WHERE aid % 61 = 0' -c VACUUM -c CHECKPOINT

# backend_seconds waits until all backends have exited, and prints their user and system time.
backend_seconds() {
	while [ "$(pgrep -c -P "$postmaster")" -gt "$auxiliaries" ]; do sleep 0.02; done
	awk -v hz="$(getconf CLK_TCK)" '{ print $16 / hz, $17 / hz }' "/proc/$postmaster/stat"
}

# machine prints the idle seconds and the context switches of all cores.
machine() { awk -v hz="$(getconf CLK_TCK)" '$1 == "cpu" { idle = ($5 + $6) / hz } $1 == "ctxt" { print idle, $2 }' /proc/stat; }

measure() {
	local script=$1 cores=$2 clients=$3 commit=$4 cpus=0-$(($2 - 1)) before client after TIMEFORMAT='%3U %3S'
	taskset -pc "$cpus" "$postmaster" >/dev/null
	psql -XqAt -c 'VACUUM pgbench_branches, pgbench_tellers' -c "SELECT pg_stat_reset_shared('wal')" >/dev/null

	before="$(backend_seconds) $(machine)"
	client=$({ time PGOPTIONS="-c synchronous_commit=$commit" taskset -c "$cpus" \
		pgbench -n -M prepared -c "$clients" -T $seconds -f "$script.sql" >pgbench.txt; } 2>&1)
	after=$(machine)
	after="$(backend_seconds) $after"

	echo "$before $after $client $(psql -XAtc 'SELECT wal_sync FROM pg_stat_wal') $(sed -n 's/.*actually processed: //p' pgbench.txt)" |
		awk -v key="$round,$script,$cores,$clients,$commit" -v s=$seconds '{ n = $12; us = 1e6 / n
			printf "%s,%.0f,%.1f,%.1f,%.1f,%.1f,%.2f,%.2f,%.2f\n", key, n / s, ($5 - $1) * us, ($6 - $2) * us,
				$9 * us, $10 * us, ($8 - $4) / n, $11 / n, ($7 - $3) / s }'
}

echo round,script,cores,clients,synchronous_commit,txn_per_s,server_user_us,server_system_us,client_user_us,client_system_us,switches_per_txn,syncs_per_txn,idle_cores
for round in 1 2 3 4 5 6; do
	for script in update own-branch; do
		measure $script 1 1 off
		measure $script 2 8 off
		measure $script 2 8 on
	done
	for clients in 8 2 1; do
		measure tpcb 2 $clients on
	done
done

# With two clients, every transaction waits once for the row.
for round in 1 2 3 4 5 6; do
	measure one-row 2 1 on
	measure one-row 2 2 on
done
