#!/bin/sh
# Crash-tests PostgreSQL:
#
#   ./postgres.sh setup pgdata [INITDB OPTIONS, such as --data-checksums]
#   tornpage crash --dir pgdata --run './postgres.sh run -c full_page_writes=off' --check './postgres.sh check'
#
# There are 2,000 accounts on half-empty pages. Each transaction adds 1 to 200 of them.
set -eu
bin=${PGBIN:-$(ls -d /usr/lib/postgresql/*/bin | sort -V | tail -n 1)}

# pg runs a PostgreSQL program. The server refuses to run as root.
pg() (
	cd /
	program=$bin/$1
	shift
	[ "$(id -u)" != 0 ] || exec setpriv --reuid=postgres --regid=postgres --clear-groups "$program" "$@"
	exec "$program" "$@"
)

make_temp() {
	temp=$(mktemp -d)
	trap 'rm -rf "$temp"' EXIT
	[ "$(id -u)" != 0 ] || chown postgres "$temp"
}

start() {
	make_temp
	pg pg_ctl start -s -w -D "$TORNPAGE_DIR" -l "$temp/log" -o "-k '$temp' $*" || { cat "$temp/log" >&2; exit 1; }
}

step=${1:-}
[ $# = 0 ] || shift
case $step in
setup)
	dir=$1
	shift
	make_temp
	pg initdb --no-sync --wal-segsize=1 --no-locale -A trust -U test "$@" "$temp/data" >/dev/null
	printf '%s\n' "listen_addresses=''" shared_buffers=4MB max_connections=5 autovacuum=off min_wal_size=2MB \
		>>"$temp/data/postgresql.conf"
	pg postgres --single -F -c exit_on_error=on -c log_min_messages=warning -c log_checkpoints=off -D "$temp/data" postgres >/dev/null <<-SQL
		CREATE TABLE account (id int PRIMARY KEY, balance int) WITH (fillfactor=50)
		INSERT INTO account SELECT i, 0 FROM generate_series(1, 2000) i
		ALTER DATABASE template0 IS_TEMPLATE false
		ALTER DATABASE template1 IS_TEMPLATE false
		DROP DATABASE template0
		DROP DATABASE template1
	SQL
	mv -T "$temp/data" "$dir"
	;;
run)
	start "$@"
	for n in 1 2 3 4 5 6; do
		printf '%s\n' "UPDATE account SET balance = balance + 1 WHERE id % 10 = $n;" "\\echo committed $n"
		[ $((n % 2)) = 1 ] || echo 'CHECKPOINT;'
	done | pg psql -qX -v ON_ERROR_STOP=1 -h "$temp" -U test postgres
	pg pg_ctl stop -s -D "$TORNPAGE_DIR" -m immediate
	;;
pgbench) # measures the cost of recording; the check does not look at its tables
	start -c shared_buffers=128MB -c max_connections=10
	pg pgbench -iq -h "$temp" -U test postgres
	pg pgbench -h "$temp" -U test "$@" postgres
	pg pg_ctl stop -s -D "$TORNPAGE_DIR" -m immediate
	;;
check)
	rm -f "$TORNPAGE_DIR/postmaster.pid"
	# Single-user mode recovers without a port. -F skips fsync, which a check does not need.
	output=$(pg postgres --single -F -c exit_on_error=on -D "$TORNPAGE_DIR" postgres 2>&1 <<-SQL
		INSERT INTO account VALUES (0, 0)
		SELECT count(*) - 1 || ' ' || sum(balance) AS result FROM account
	SQL
	) || { echo "$output"; echo "$output" | grep -Eo -m 1 '(FATAL|PANIC):.*'; exit 1; }
	output=${output#*result = \"}
	set -- ${output%%\"*} $(wc -l <"$TORNPAGE_ACKS")
	# The transaction after the last acknowledged one may have committed too.
	[ "$1" = 2000 ] && { [ "$2" = $((200 * $3)) ] || [ "$2" = $((200 * $3 + 200)) ]; } ||
		{ echo "silent corruption: no error, but $1 rows with a sum of $2 after $3 commits"; exit 1; }
	;;
*)
	echo "usage: $0 setup DIR [INITDB OPTIONS] | run [SERVER OPTIONS] | pgbench [OPTIONS] | check" >&2
	exit 64
	;;
esac
