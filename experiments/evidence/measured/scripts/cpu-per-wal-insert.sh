#!/usr/bin/env bash
# Measures the user CPU time that PostgreSQL takes to checksum a WAL record and copy it into
# the WAL buffers, and prints postgres-wal-insert-cpu.csv.
#
#   cpu-per-wal-insert.sh BINDIR DIR     (not as root)
#
# BINDIR has postgres and initdb, and DIR is a new directory with room for 1 GB.
set -euo pipefail
if [ $# != 2 ]; then sed -n '2,7s/^# \?//p' "$0" >&2 && exit 64; fi
PATH=$(realpath "$1"):$PATH
mkdir "$2" && cd "$2"
trap 'rm -rf data' EXIT
records=50000 TIMEFORMAT=%3U

initdb -D data -A trust -E UTF8 --locale=C --no-sync >/dev/null

# A logical message takes the same path into the WAL as an uncompressed page image.
echo round,payload_bytes,user_us_per_record
for round in 1 2 3 4 5; do
	for bytes in 0 8192; do
		query="SELECT count(pg_logical_emit_message(false, 'p', repeat('x', $bytes))) FROM generate_series(1, $records)"
		seconds=$({ time postgres --single -F -D data -c wal_buffers=16MB -c log_checkpoints=off -c exit_on_error=on postgres <<<"$query" >/dev/null; } 2>&1)
		awk -v s="$seconds" -v n=$records -v key="$round,$bytes" 'BEGIN { printf "%s,%.2f\n", key, 1e6 * s / n }'
	done
done
