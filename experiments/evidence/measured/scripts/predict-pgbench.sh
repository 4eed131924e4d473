#!/usr/bin/env bash
# Tests a study against PostgreSQL on your own disk: measures the disk, writes down
# the predictions for pgbench with full-page writes on and off, and only then runs
# PostgreSQL. It takes about six minutes and needs an otherwise idle machine.
#
#   predict-pgbench.sh TORNPAGE BINDIR DIR     (not as root)
#
# TORNPAGE is the executable, BINDIR has initdb, pg_ctl, psql and pgbench (14 or later),
# and DIR is a directory on the disk. DIR keeps the settings and all figures. A second call
# keeps its predictions and only measures. With PREDICT_ONLY=1, nothing is measured but the disk.
set -euo pipefail
if [ $# != 3 ]; then sed -n '2,10s/^# \?//p' "$0" >&2 && exit 64; fi
tornpage=$(realpath "$(command -v "$1")")
PATH=$(realpath "$2"):$PATH
scale=${SCALE:-10} seconds=${SECONDS_PER_RUN:-30} clients=${CLIENTS:-1,8} speed=${CPU_SPEED:-1} rounds=${ROUNDS:-2}
script=$(dirname "$(realpath "$0")")/tpcb.sql
mkdir -p "$3" && cd "$3"
socket=$(mktemp -d)
trap 'pg_ctl -s -D run -m immediate stop 2>/dev/null || true; rm -rf "$socket" base run latency.*' EXIT
export PGHOST=$socket PGUSER=postgres PGDATABASE=postgres LC_ALL=C

# Both servers read this file. A run is one checkpoint cycle.
cat >postgresql.conf <<END
shared_buffers = 512MB
checkpoint_timeout = 30s
max_wal_size = 8GB
END

if [ ! -e hardware.conf ]; then
	echo "Measuring the disk" >&2
	"$tornpage" experiment host-disk --dir . --out hardware.conf >host-disk.txt
fi
cat hardware.conf

if [ ! -e predicted.txt ]; then
	echo "Predicting" >&2
	# net.zone is the simulator's latency between two processes of one machine.
	"$tornpage" study local/tpcb --config hardware.conf --config postgresql.conf --vary clients="$clients" --vary fpw=on,off \
		--set keys=$((scale * 100000)) --set cores="$(getconf _NPROCESSORS_ONLN)" --set client.machine=writer \
		--set cpu.compute.speed="$speed" --set net.zone=15us --set checksums=off --set rate=0 \
		--warmup 0s --duration "${seconds}s" --seeds 1 --crashes 0 --memory 16GiB --csv study.csv >study.txt
	awk -F, 'NR == 1 { for (i = 1; i <= NF; i++) c[$i] = i; next }
		{ print $c["clients"], $c["fpw"], $c["txn_per_s"], $c["txn_p99_ms"], $c["wal_bytes_per_txn"] }' study.csv >predicted.txt
fi
[ -z "${PREDICT_ONLY:-}" ] || exit 0

echo "Measuring PostgreSQL" >&2
start() { pg_ctl -s -w -D run -l server.log -o "-h '' -k '$socket' $*" start; }
sql() { psql -XqAt -v ON_ERROR_STOP=1 -c "$1"; }
checksums=$(initdb --help | grep -o -m1 -e --no-data-checksums || true) # on by default since PostgreSQL 18
initdb -D run -U postgres -A trust -E UTF8 ${checksums:+"$checksums"} >/dev/null
cat postgresql.conf >>run/postgresql.conf
start
pgbench -i -q -s "$scale" 2>/dev/null
pg_ctl -s -D run stop
mv run base
# Every second round runs backwards, so that a drift in the machine's speed favours no case.
for round in $(seq "$rounds"); do
	if ((round % 2)); then cat predicted.txt; else tac predicted.txt; fi
done >order.txt
while read -r n fpw _ <&3; do
	cp -a base run && sync
	start -c full_page_writes="$fpw"
	# The simulated server also starts with its tables in the buffer pool.
	sql "SET enable_seqscan = off; SET enable_indexonlyscan = off; SELECT sum(abalance) FROM pgbench_accounts WHERE aid > 0" >/dev/null
	sql CHECKPOINT
	from=$(sql "SELECT pg_current_wal_insert_lsn()")
	pgbench -n -M prepared -s "$scale" -c "$n" -T "$seconds" -f "$script" -l --log-prefix=latency >/dev/null
	wal=$(sql "SELECT pg_current_wal_insert_lsn() - '$from'")
	pg_ctl -s -D run -m immediate stop
	cut -d' ' -f3 latency.* | sort -n | awk -v n="$n" -v fpw="$fpw" -v s="$seconds" -v wal="$wal" \
		'{ us[NR] = $1 } END { print n, fpw, NR / s, us[int(NR * 0.99) + 1] / 1000, wal / NR }'
	rm -rf run latency.*
done 3<order.txt >runs.txt
awk -v rounds="$rounds" 'NR == FNR { for (i = 3; i <= 5; i++) mean[$1, $2, i] += $i / rounds; next }
	{ print $1, $2, mean[$1, $2, 3], mean[$1, $2, 4], mean[$1, $2, 5] }' runs.txt predicted.txt >measured.txt

paste -d' ' measured.txt predicted.txt | awk '
	function row(fpw, what, format, real, predicted) {
		printf "| %s | %s | %s | " format " | " format " | %+.0f%% |\n", $1, fpw, what, real, predicted, 100 * (predicted / real - 1)
	}
	BEGIN { print "| Clients | FPW | Figure | PostgreSQL | Predicted | Error |\n|--:|---|---|--:|--:|--:|" }
	{ row($2, "Throughput, txn/s", "%.0f", $3, $8); row($2, "p99 latency, ms", "%.2f", $4, $9); row($2, "WAL, bytes/txn", "%.0f", $5, $10) }
	$2 == "on" { real = $3; predicted = $8 }
	$2 == "off" { row("off / on", "Throughput ratio", "%.2f", $3 / real, $8 / predicted) }' | tee errors.md
