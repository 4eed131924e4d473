#!/bin/bash
# Runs eight PostgreSQL servers side by side at fixed rates, and prints postgres-paced.csv: the WAL of each
# checkpoint cycle. It takes 20 minutes and 20 GB of disk, and the machine need not be idle.
# Run it as root. DIR keeps each server's log and WAL. Usage: paced.sh DIR [BINDIR]
set -euo pipefail
top=$(realpath "$1") seconds=930
export PATH=${2:-/usr/lib/postgresql/15/bin}:$PATH PGUSER=postgres PGDATABASE=postgres

columns=workload,keys,rate,shared_buffers,max_wal_size,checkpoint_timeout,fpw,wal_compression,checksums
cases=(
	tpcb,3000000,400,1GB,4GB,5min,on,off,on
	tpcb,2000000,300,128MB,256MB,5min,on,off,on
	tpcb,2000000,150,128MB,1GB,5min,off,off,on
	tpcb,4000000,150,256MB,1GB,3min,on,lz4,on
	tpcb,8000000,100,256MB,4GB,5min,on,off,on
	tpcb,1000000,150,256MB,256MB,5min,on,off,off
	tpcb,500000,150,128MB,1GB,2min,on,off,on
	sysbench,500000,100,256MB,2GB,3min,on,off,on
)

as_postgres() { (cd / && runuser -u postgres -- "$(command -v "$1")" -D "$PGHOST/data" "${@:2}" >/dev/null); }
sql() { psql -XqAt -v ON_ERROR_STOP=1 "$@"; }

# The loads end with about four changes per page, as the warm-up of a study does.
load_tpcb() {
	table=pgbench_accounts
	pgbench -i -q -s $((keys / 100000))
	sql -c "do \$\$ declare id int; begin for i in 1..4 * $keys / 61 loop
		id := 1 + floor(random() * $keys);
		update pgbench_accounts set abalance = abalance + 1 where aid = id;
		commit;
	end loop; end \$\$"
}

# This is pgbench's own transaction. A pipeline saves CPU time, and writes the same WAL.
run_tpcb() {
	pgbench --show-script=tpcb-like 2>&1 | sed 's/^BEGIN;/\\startpipeline\n&/; s/^END;/&\n\\endpipeline/' >"$PGHOST/tpcb.sql"
	pgbench -n -M prepared -s $((keys / 100000)) -f "$PGHOST/tpcb.sql" -R "$rate" -T $seconds
}

oltp() {
	sysbench oltp_write_only --db-driver=pgsql --pgsql-host="$PGHOST" --pgsql-user=postgres --pgsql-db=postgres \
		--table-size="$keys" --rand-type=uniform "$@"
}

load_sysbench() {
	table=sbtest1
	oltp prepare
	sql -c 'vacuum analyze'
	oltp --time=0 --events=$((4 * keys / 37 / 3)) run
}

run_sysbench() { oltp --rate="$rate" --time=$seconds run; }

# cycles prints a row for each whole cycle: from one checkpoint's redo point to that of the next.
cycles() {
	local wal=$PGHOST/data/pg_wal redo starts i
	mapfile -t redo < <(echo "$first_redo"; pg_waldump -p "$wal" -s "$first_redo" -e "$last_redo" -r XLOG |
		sed -n 's/.*CHECKPOINT_ONLINE redo \([^;]*\);.*/\1/p' | tail -n +2)
	mapfile -t starts < <(awk '/checkpoint starting/ { print $1, $NF }' "$PGHOST/log" | tail -n $((${#redo[@]} + 1)))

	for ((i = 1; i < ${#redo[@]}; i++)); do
		local from=${starts[i - 1]% *} to=${starts[i]% *} trigger=${starts[i]#* } analyzes
		analyzes=$(awk -v from="$from" -v to="$to" "/automatic analyze of table .*$table/"' && $1 >= from && $1 < to' "$PGHOST/log" | wc -l)
		pg_waldump -p "$wal" -s "${redo[i - 1]}" -e "${redo[i]}" --stats=record | sed 's/([^)]*)//g; s/\[[^]]*\]//g' |
			awk -v OFS=, -v row="$1,$i,$trigger" -v from="$from" -v to="$to" -v analyzes="$analyzes" '
				$1 == "Transaction/COMMIT" { txns = $2 }
				$1 == "XLOG/FPI_FOR_HINT" { hints = $2; hint_bytes = $5 }
				$1 == "Total" { print row, sprintf("%.1f", to - from), txns, $5, $4, hints + 0, hint_bytes + 0, analyzes }'
	done
}

measure() {
	IFS=, read -r workload keys rate shared_buffers max_wal_size checkpoint_timeout fpw wal_compression checksums <<<"$1"
	export PGHOST=$top/$1
	PGHOST=${PGHOST//,/-}
	install -d -o postgres "$PGHOST"
	as_postgres initdb -A trust -N --locale=C $([ "$checksums" = off ] || echo -k)
	local options="-h '' -k $PGHOST -c fsync=off -c wal_init_zero=off -c shared_buffers=$shared_buffers"
	trap 'as_postgres pg_ctl -m immediate stop' EXIT

	as_postgres pg_ctl -l "$PGHOST/load.log" start -o "$options -c full_page_writes=off"
	"load_$workload" >&2
	sql -c vacuum
	as_postgres pg_ctl stop

	# A clean restart keeps the counts of changed rows that trigger autovacuum.
	as_postgres pg_ctl -l "$PGHOST/log" start -o "$options -c max_wal_size=$max_wal_size -c checkpoint_timeout=$checkpoint_timeout \
		-c full_page_writes=$fpw -c wal_compression=$wal_compression -c wal_keep_size=100GB \
		-c log_autovacuum_min_duration=0 -c log_line_prefix='%n '"
	checkpoint() { sql -c checkpoint -c 'select redo_lsn from pg_control_checkpoint()'; }
	first_redo=$(checkpoint)
	sql <<<'select extract(epoch from now()), pg_current_wal_insert_lsn(), wal_fpi from pg_stat_wal \watch 5' >"$PGHOST/samples" &
	"run_$workload" >"$PGHOST/client.log"
	last_redo=$(checkpoint)
	cycles "$1" >"$PGHOST/cycles.csv"
}

for c in "${cases[@]}"; do measure "$c" & done
wait

echo $columns,cycle,trigger,seconds,txns,wal_bytes,fpi_bytes,hint_records,hint_bytes,analyzes
for c in "${cases[@]}"; do cat "$top/${c//,/-}/cycles.csv"; done
