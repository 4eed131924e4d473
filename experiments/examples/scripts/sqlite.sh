#!/bin/sh
# Crash-tests SQLite:
#
#   ./sqlite.sh setup data WAL
#   tornpage crash --dir data --run './sqlite.sh run NORMAL' --check './sqlite.sh check'
set -euf
case ${1:-} in
setup)
	mkdir "$2"
	sqlite3 "$2/db" "PRAGMA journal_mode=$3; CREATE TABLE t (n INTEGER PRIMARY KEY, padding BLOB)" >/dev/null
	;;
run)
	{
		echo "PRAGMA synchronous=$2;"
		for n in 1 2 3 4 5; do
			echo "INSERT INTO t VALUES ($n, printf('%.3000c', $n));"
			echo "SELECT 'committed $n';"
		done
	} | stdbuf -oL sqlite3 -bail "$TORNPAGE_DIR/db"
	;;
check)
	# The insert shows damage that reading alone does not.
	output=$(sqlite3 -bail "$TORNPAGE_DIR/db" "PRAGMA synchronous=OFF; INSERT INTO t VALUES (0, '');
		PRAGMA integrity_check(1); SELECT count(*) FROM t WHERE n > 0 AND padding = printf('%.3000c', n)" 2>&1) || true
	set -- $output
	[ "${1:-}" = ok ] || { echo "corrupt: $*"; exit 1; }
	commits=$(wc -l <"$TORNPAGE_ACKS")
	[ "$2" -ge "$commits" ] || { echo "lost commits: found $2 of $commits"; exit 1; }
	;;
*)
	echo "usage: $0 setup DIR JOURNAL_MODE | run SYNCHRONOUS | check" >&2
	exit 64
	;;
esac
