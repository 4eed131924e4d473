#!/usr/bin/env bash
# Captures the WAL of a workload on a scratch PostgreSQL, then repeats the workload
# under other settings. The totals of those twin runs are what whatif must predict.
#
#   twins.sh BINDIR OUT WORKLOAD ROWS [SETTING...]     (not as root)
#
# WORKLOAD is rows, indexes, bulk or random. With random, a setting such as max_wal_size=16MB
# triggers the checkpoints, and UPDATES (default 15000) is the number of transactions,
# each of which sets ASSIGN (default "n = n + 1") in one row.
#
# Writes OUT.tar.gz, OUT.txt.gz (pg_waldump -b),
# OUT.plain.txt.gz and OUT.csv (setting, records, WAL bytes, FPI bytes).
set -euo pipefail
PATH=$1:$PATH out=$2 workload=$3 rows=$4
shift 4
dir=$(mktemp -d)
trap 'pg_ctl -s -D "$dir/run" -m immediate stop 2>/dev/null || true; rm -rf "$dir"' EXIT
sql() { psql -XqAt -v ON_ERROR_STOP=1 -h "$dir" -U postgres "$@"; }
start() { pg_ctl -s -w -D "$dir/run" -l "$dir/log" start; }
stop() { pg_ctl -s -D "$dir/run" -m "$1" stop; }

part() {
	local some="(id * 7919 + $1 * 31) % 997"
	case $workload in
	rows) echo "update t set n = n + 1 where $some < 12; update t set body = body(id + $1) where $some between 20 and 29;
		delete from t where $some between 40 and 43; insert into t select * from make($1 * $rows + 1, $rows / 100);" ;;
	indexes) echo "insert into t select * from make($1 * $rows + 1, $rows / 50); update t set n = n + 5 where $some < 10;" ;;
	random) awk -v part="$1" -v rows="$rows" -v n="${UPDATES:-15000}" -v set="${ASSIGN:-n = n + 1}" 'BEGIN { srand(part)
		for (i = 0; i < n / 8; i++) print "update t set " set " where id = " int(rand() * rows) + 1 ";" }'
		return ;;
	bulk) echo "create table c$1 as select * from t where id % 8 = $1 % 8; create index on c$1 (name);
		copy c$1 to '$dir/copy'; copy c$1 from '$dir/copy'; delete from t where id % 20 = $1;" ;;
	esac
	if (($1 % 4 == 3)); then echo "vacuum freeze t;"; fi
}

initdb -D "$dir/run" -U postgres -A trust --locale=C --wal-segsize=1 --no-sync >/dev/null
printf '%s\n' "listen_addresses=''" "unix_socket_directories='$dir'" autovacuum=off fsync=off wal_keep_size=4GB max_wal_size=4GB \
	jit=off "$@" >>"$dir/run/postgresql.conf"
start
sql <<SQL
create function body(i int) returns text return repeat(md5(i::text), 1 + i * 13 % 30);
create function make(first int, count int) returns table (id int, n int, name text, tags int[], at point, body text) as
	'select i, i % 50, md5(i::text), array[i % 7, i % 101, i], point(i * 37 % 1009, i * 91 % 997), body(i)
	from generate_series(first, first + count - 1) i' language sql;
create table t with (fillfactor = 85) as select * from make(1, $rows);
alter table t add primary key (id);
create index on t (name);
SQL
if [[ $workload == indexes ]]; then
	for index in "btree (n)" "hash (name)" "gin (tags)" "gist (at)" "spgist (name)" "brin (id)"; do sql -c "create index on t using $index"; done
fi
sql -c "vacuum analyze"
stop fast
mv "$dir/run" "$dir/base"

settings=(capture full_page_writes=off "checkpoint interval x2" "checkpoint interval x4" wal_compression=off)
if [[ $workload == random ]]; then settings=(capture "max_wal_size x2" "max_wal_size x4" wal_compression=off); fi
if (($(cat "$dir/base/PG_VERSION") > 14)); then settings+=(wal_compression={pglz,lz4,zstd}); fi
for setting in "${settings[@]}"; do
	rm -rf "$dir/run"
	cp -a "$dir/base" "$dir/run"
	every=2
	if [[ $workload == random ]]; then every=8; fi
	case $setting in
	*=*) echo "$setting" >>"$dir/run/postgresql.conf" ;;
	max_wal_size*) echo "max_wal_size=$(($(postgres -D "$dir/run" -C max_wal_size) * ${setting##*x}))MB" >>"$dir/run/postgresql.conf" ;;
	checkpoint*) every=$((2 * ${setting#*x})) ;;
	esac
	start
	# The message crosses into the next segment, so the capture starts in mid-record.
	first=$(sql -c "select pg_switch_wal()" -c "select pg_walfile_name(pg_logical_emit_message(false, 'x', repeat('x', 1060000)))" | tail -1)
	last=$(for i in {1..8}; do
		if (((i - 1) % every == 0)); then echo "checkpoint;"; fi
		part "$i"
	done | sql -f - -c "select pg_walfile_name(pg_current_wal_flush_lsn())")
	stop immediate
	dump() { pg_waldump -p "$dir/run/pg_wal" "$@" "$first" "$last" 2>&1 || true; }
	dump --stats | awk -v s="$setting" '/^Total/ { print s "," $2 "," $7 "," $5 }'
	if [[ $setting == capture ]]; then
		dump -b | gzip -9 >"$out.txt.gz"
		dump | gzip -9 >"$out.plain.txt.gz"
		ls "$dir/run/pg_wal" | awk -v a="x$first" -v b="x$last" '"x" $0 >= a && "x" $0 <= b' |
			tar -C "$dir/run/pg_wal" --owner=0 --group=0 --mtime=@0 -cT - | gzip -9 >"$out.tar.gz"
	fi
done >"$out.csv"
