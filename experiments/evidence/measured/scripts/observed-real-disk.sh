#!/bin/bash
# Calibrates a PostgreSQL on this machine's disk under pgbench with eight clients, and then
# measures it with full_page_writes off. It writes real-disk.conf and real-disk.txt.
# Run it as root on an idle machine. Usage: observed-real-disk.sh TORNPAGE [BINDIR]
set -euo pipefail
tornpage=$1 bin=${2:-/usr/lib/postgresql/15/bin}
dir=$(mktemp -d)
chown postgres "$dir"
export PGHOST=$dir PGUSER=postgres PGDATABASE=postgres
as_postgres() { (cd / && runuser -u postgres -- "$bin/$1" -D "$dir/data" "${@:2}" >/dev/null); }
trap 'as_postgres pg_ctl -m immediate stop; rm -rf "$dir"' EXIT

as_postgres initdb -A trust -N
as_postgres pg_ctl -l "$dir/log" start -o "-h '' -k $dir -c shared_buffers=512MB -c checkpoint_timeout=30s -c max_wal_size=8GB -c track_wal_io_timing=on"
"$bin/pgbench" -i -q -s 10 2>/dev/null
"$bin/psql" -Xq -c 'create role monitor login in role pg_monitor' -c checkpoint

"$bin/pgbench" -n -c 8 -T 66 | grep tps | sed 's/^/full_page_writes=on /' >real-disk.txt &
PGUSER=monitor "$tornpage" calibrate --for 64s --out real-disk.conf
wait

"$bin/psql" -Xq -c 'alter system set full_page_writes = off' -c 'select pg_reload_conf()' -c checkpoint >/dev/null
"$bin/pgbench" -n -c 8 -T 60 | grep tps | sed 's/^/full_page_writes=off /' >>real-disk.txt
