#!/bin/sh
# Crash-tests Redis with an append-only file:
#
#   ./redis.sh setup data
#   tornpage crash --dir data --run './redis.sh run always' --check './redis.sh check'
set -eu

cli() { redis-cli -s "$temp/socket" "$@"; }

# start runs a server on a directory until this script exits. Each has its own socket,
# so that checks can run in parallel.
start() {
	temp=$(mktemp -d)
	redis-server --port 0 --unixsocket "$temp/socket" --dir "$1" --save '' --appendonly yes --appendfsync "$2" >"$temp/log" 2>&1 &
	server=$!
	trap 'kill -9 $server 2>/dev/null || true; wait; rm -r "$temp"' EXIT
	until [ -S "$temp/socket" ] && [ "$(cli ping 2>&1)" = PONG ]; do
		kill -0 $server 2>/dev/null || { echo "does not start:$(tail -n 1 "$temp/log" | cut -d '#' -f 2-)"; exit 1; }
		sleep 0.01
	done
}

case ${1:-} in
setup)
	mkdir "$2"
	start "$2" always
	;;
run)
	start "$TORNPAGE_DIR" "$2"
	cli -r 4 incr counter
	cli bgrewriteaof >/dev/null
	while cli info persistence | grep -Eq 'aof_rewrite_(in_progress|scheduled):1'; do sleep 0.05; done
	cli set padding "$(printf %04050d 0)" >/dev/null # crosses a page boundary, where a kill can cut it
	cli -r 4 incr counter
	;;
check)
	start "$TORNPAGE_DIR" no
	counter=$(($(cli incr counter) - 1)) acknowledged=$(wc -l <"$TORNPAGE_ACKS")
	[ "$counter" -ge "$acknowledged" ] || { echo "lost writes: the counter is $counter after $acknowledged increments"; exit 1; }
	;;
*)
	echo "usage: $0 setup DIR | run APPENDFSYNC | check" >&2
	exit 64
	;;
esac
