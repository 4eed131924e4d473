#!/usr/bin/env bash
# Measures how one setting changes the throughput of a CPU-bound PostgreSQL, on a machine whose
# speed drifts. Two servers run pgbench in turns of a quarter of a second, so the drift affects
# both alike. It needs an otherwise idle machine, and prints one line of CSV per round and case.
#
#   alternate-pgbench.sh BINDIR DIR SETTING     (not as root)
#
# BINDIR has initdb, pg_ctl, psql and pgbench (14 or later), and DIR is a directory on the disk.
# SETTING is a Boolean one, such as full_page_writes. It is on in one server and off in the other.
set -euo pipefail
if [ $# != 3 ]; then sed -n '2,9s/^# \?//p' "$0" >&2 && exit 64; fi
PATH=$(realpath "$1"):$PATH
setting=$3 scale=${SCALE:-15} seconds=${SECONDS_PER_RUN:-10} clients=${CLIENTS:-10,20,32} rounds=${ROUNDS:-3}
script=$(dirname "$(realpath "$0")")/tpcb.sql
work=$(realpath "$(mktemp -d -p "$2")")
export PGHOST=$work PGUSER=postgres PGDATABASE=postgres LC_ALL=C
declare -A port=([on]=5501 [off]=5502) driver
cd "$work"

stop() {
	local value
	for value in on off; do
		kill -KILL "${driver[$value]:-}" 2>/dev/null || true
		pg_ctl -s -D $value -m immediate stop 2>/dev/null || true
		rm -rf $value
	done
	driver=()
}
trap 'stop; rm -rf "$work"' EXIT
sql() { psql -p "${port[$1]}" -XqAt -v ON_ERROR_STOP=1 -c "$2"; }

initdb -D base -U postgres -A trust -E UTF8 >/dev/null
cat >>base/postgresql.conf <<END
shared_buffers = 512MB
checkpoint_timeout = 1h
max_wal_size = 8GB
listen_addresses = ''
unix_socket_directories = '$work'
END
pg_ctl -s -w -D base -l server.log start
pgbench -i -q -s "$scale" 2>/dev/null
pg_ctl -s -D base stop

# measure prints the throughput of both servers with so many clients.
measure() {
	local value turn
	local -A before
	cp -a base on && cp -a base off && sync
	for value in on off; do
		pg_ctl -s -w -D $value -l server.log -o "-p ${port[$value]} -c $setting=$value" start
		sql $value "SET enable_seqscan = off; SET enable_indexonlyscan = off; SELECT sum(abalance) FROM pgbench_accounts WHERE aid > 0" >/dev/null
		sql $value CHECKPOINT
	done

	# Connecting is not timed.
	for value in on off; do
		pgbench -p "${port[$value]}" -n -M prepared -s "$scale" -c "$1" -T 3600 -f "$script" >/dev/null &
		driver[$value]=$!
		disown
		until [ "$(sql $value "SELECT EXISTS (SELECT FROM pgbench_history)")" = t ]; do sleep 0.02; done
		kill -STOP "${driver[$value]}"
		sleep 0.1
		before[$value]=$(sql $value "SELECT count(*) FROM pgbench_history")
	done

	for ((turn = 0; turn < 4 * seconds; turn++)); do
		for value in on off; do
			kill -CONT "${driver[$value]}"
			sleep 0.25
			kill -STOP "${driver[$value]}"
		done
	done

	for value in on off; do
		printf ,%d "$(sql $value "SELECT (count(*) - ${before[$value]}) / $seconds FROM pgbench_history")"
	done
	stop
}

echo setting,clients,round,on_txn_per_s,off_txn_per_s
for round in $(seq "$rounds"); do
	for n in ${clients//,/ }; do
		printf %s "$setting,$n,$round"
		measure "$n"
		echo
	done
done
