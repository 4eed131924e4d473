#!/usr/bin/env bash
# Measures the CPU time of PostgreSQL's backends with full-page writes on and off, and prints
# postgres-image-cpu.csv. It takes about two CPU-minutes on Linux.
#
#   cpu-per-image.sh BINDIR DIR     (not as root)
#
# BINDIR has initdb, pg_ctl, psql and pgbench (14 or later), and DIR is a new directory on a fast disk.
set -euo pipefail
if [ $# != 2 ]; then sed -n '2,7s/^# \?//p' "$0" >&2 && exit 64; fi
PATH=$(realpath "$1"):$PATH
script=$(dirname "$(realpath "$0")")/tpcb.sql
mkdir "$2" && cd "$2"
export PGHOST=$PWD PGUSER=postgres PGDATABASE=postgres LC_ALL=C
trap 'pg_ctl -s -D run -m immediate stop 2>/dev/null || true; rm -rf base run' EXIT
scale=10 clients=16 txns=8000

start() { pg_ctl -s -w -D run -l server.log start -o "-h '' -k '$PWD' -c shared_buffers=512MB -c max_wal_size=8GB -c autovacuum=off $*"; }
sql() { psql -XqAt -F' ' -v ON_ERROR_STOP=1 -c "$1"; }

initdb -D run -U postgres -A trust -E UTF8 --no-sync >/dev/null
start
pgbench -i -q -s "$scale" 2>/dev/null
pg_ctl -s -D run stop
mv run base

# backend_seconds waits until all backends have exited, and prints their user and system time.
backend_seconds() {
	local postmaster
	postmaster=$(head -1 run/postmaster.pid)
	while ps --ppid "$postmaster" -o args= | grep -q -e '\[local\]' -e defunct; do sleep 0.1; done
	awk -v hz="$(getconf CLK_TCK)" '{ print $16 / hz, $17 / hz }' "/proc/$postmaster/stat"
}

measure() {
	local fpw=$1 before after wal pages
	cp -a base run && sync -f run
	start -c full_page_writes="$fpw" -c enable_seqscan="$seqscan"
	sql "SET enable_seqscan = off; SET enable_indexonlyscan = off; SELECT sum(abalance) FROM pgbench_accounts WHERE aid > 0" >/dev/null
	sql CHECKPOINT
	sql "SELECT pg_stat_reset(), pg_stat_reset_shared('wal')" >/dev/null

	before=$(backend_seconds)
	pgbench -n -M prepared -s $scale -c $clients -t $((txns / clients)) -f "$script" >/dev/null
	after=$(backend_seconds)

	wal=$(sql "SELECT wal_fpi, wal_sync FROM pg_stat_wal")
	pages=$(sql "SELECT sum(heap_blks_hit) FROM pg_statio_user_tables WHERE relname IN ('pgbench_branches', 'pgbench_tellers')")
	pg_ctl -s -D run -m immediate stop
	rm -rf run

	echo "$before $after $wal $pages" | awk -v key="$round,$fpw,$seqscan" -v n=$txns -v busy="$(cut -d' ' -f1 /proc/loadavg)" \
		'{ printf "%s,%.0f,%.0f,%.2f,%.2f,%.1f,%s\n", key, 1e6 * ($3 - $1) / n, 1e6 * ($4 - $2) / n, $5 / n, $6 / n, $7 / n, busy }'
}

echo round,fpw,enable_seqscan,server_user_us,server_system_us,images_per_txn,syncs_per_txn,small_table_pages_per_txn,load_average
order=(on off)
for round in 1 2 3 4; do
	for seqscan in on off; do
		measure "${order[0]}"
		measure "${order[1]}"
	done
	order=("${order[1]}" "${order[0]}")
done
