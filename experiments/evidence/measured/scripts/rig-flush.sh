#!/usr/bin/env bash
# Measures how long a write of 8 KiB and its flush take on the rig's emulated disks, and prints rig-flush.csv.
# The servers are nearly idle meanwhile. It needs what the rig needs, and an idle machine.
#
#   sudo rig-flush.sh RIG
#
# RIG is the program experiments/evidence/rig.
set -euo pipefail
if [ $# != 1 ]; then sed -n '2,7s/^# \?//p' "$0" >&2 && exit 64; fi
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# The file is written once before, so that the timed writes change no metadata.
cat >"$work/probe" <<'END'
file=$(psql -XAtc 'SHOW data_directory')/../probe writes=200
dd if=/dev/zero of="$file" bs=8k count=$writes conv=fsync status=none
LC_ALL=C dd if=/dev/zero of="$file" bs=8k count=$writes conv=notrunc oflag=dsync 2>&1 |
	awk -v n=$writes '/copied/ { printf "%.2f\n", 1000 * $(NF - 3) / n }'
END

echo round,sync_ms,iops,write_and_flush_ms
for round in 1 2 3; do
	for disk in 4,1000 8,250 20,400; do
		"$1" -watch "sh $work/probe >$work/time" "rows=100000 clients=1 rate=1 seconds=8 synchronous_commit=off mbps=25 sync_ms=${disk%,*} iops=${disk#*,}" >/dev/null
		echo "$round,$disk,$(cat "$work/time")"
	done
done
