#!/usr/bin/env bash
# Exports the disks of the findings in etcd and NATS, and starts normal builds on them. It fails
# unless they show the same symptoms as in the simulator. It needs root, curl and ip.
#
#   findings/disks.sh [PROGRAM/PLAN...]
set -euo pipefail
cd "$(dirname "$0")/.."
source findings/real.sh

cases=("$@")
(($#)) || cases=(etcd/{early-event,stale-backend,no-membership,skipped-entries,failed-sync} nats/{purge-reset,no-leader,missing-peer})

# Who wins an election differs between real starts, and some symptoms depend on that.
attempts=15

replay() { findings/replay.sh "servers/${1%/*}" "${1#*/}.plan" "${@:2}" >"$work/log" || fail "$(tail -n 30 "$work/log")"; }

prepare() {
	local name event
	for name in "${cases[@]}"; do
		declare -F "check_${name#*/}" >/dev/null || fail "there is no check for $name"
		event=0
		if [[ $name == nats/missing-peer ]]; then
			replay "$name"
			event=$(awk '/n1 is killed/ { print $1; exit }' "$work/log")
		fi
		replay "$name" -tornpage.export="$work/disks/$name" -tornpage.export.at="$event"
	done

	go build -o "$work/etcd" go.etcd.io/etcd/server/v3
	GOTOOLCHAIN=go1.27.3 go build -C nats/v2.15.4 -o "$work/nats" github.com/nats-io/nats-server/v2
}

# start_servers runs a copy of an export, with each server on its own address.
start_servers() {
	local server address
	cd "$work"
	rm -rf run
	cp -a "disks/$1" run
	cd run

	pids=()
	for server in *; do
		address=$(address_of "$server")
		sed -i "s|0\.0\.0\.0|$address|g; s| /data | . |; s| /etc/nats.conf| ../etc/nats.conf -a $address -m 8222|" "$server/command.sh"
		[[ $1 != nats/* ]] || sed -i "s|/data|\".\"|; s|port: 6222|listen: \"$address:6222\"|" "$server/disk/etc/nats.conf"
		(cd "$server/disk/data" && PROGRAM=$work/${1%/*} exec sh ../../command.sh) >"$server.log" 2>&1 &
		pids+=($!)
	done
}

logged() { grep -Eq "$1" ./*.log; }
revision() { request "$1:2379/metrics" | awk '$1 == "etcd_debugging_mvcc_current_revision" { print $2 }'; }
never_healthy() { ! within 15 is_healthy n1 && kill -0 "${pids[0]}"; }

# This finding leaves no damage, so it is the control: etcd works on an exported disk.
check_early-event() { within 30 is_healthy n1 && (($(revision n1) > 1)); }

check_stale-backend() {
	within 30 is_healthy n1 && within 30 is_healthy n3 && sleep 5 || return
	echo "n1 is at revision $(revision n1), and n3 at $(revision n3)"
	(($(revision n3) < $(revision n1)))
}

check_no-membership() { never_healthy && logged 'newRaft \w+ \[peers: \[\]' && ! logged 'became leader'; }
check_skipped-entries() { never_healthy && logged 'became leader' && logged 'failed to publish local member'; }
check_failed-sync() { within 10 logged 'panic: (need non-empty snapshot|tocommit)'; }

check_purge-reset() { within 30 logged 'Server is ready' && request 'n1:8222/jsz?streams=true' | grep -Eq '"last_seq": ?0,'; }
check_no-leader() { ! within 40 logged 'new stream leader' && logged 'catchup aborted, no leader for stream'; }

lists_n2() { request n1:8222/jsz | grep -Eq '"name": ?"n2"'; }
check_missing-peer() {
	within 30 logged 'Self is new .* metadata leader' && grep -q 'Self is new' n1.log || return
	! within 30 lists_n2 && request n1:8222/jsz | grep -Eq '"name": ?"n3"' && grep -q 'new metadata leader: n1' n2.log
}

prepare_and_isolate "$@"

missing=0
for name in "${cases[@]}"; do
	for ((attempt = 1; attempt <= attempts; attempt++)); do
		start_servers "$name"
		"check_${name#*/}" && shown=1 || shown=0
		stop "${pids[@]}"
		if ((shown)); then
			echo "as in the simulator: $name (attempt $attempt)"
			continue 2
		fi
	done
	tail -n 10 ./*.log
	echo "MISSING: $name"
	missing=1
done
exit "$missing"
