#!/bin/sh
# Reproduces a crash bug that has been fixed upstream:
#
#   ./compare.sh buntdb|badger
#
# It builds one program twice and runs "tornpage crash" on each build. With the library
# version in this module the bug must show; with the version in ../go.mod all images must pass.
set -eu
cd "$(dirname "$0")"
library=${1:-}
case $library in
buntdb) symptom='unexpected EOF' ;; # https://github.com/tidwall/buntdb/issues/71
badger) symptom='Key not found' ;;  # https://github.com/dgraph-io/badger/issues/1847
*) echo "usage: $0 buntdb|badger" >&2; exit 64 ;;
esac

temp=$(mktemp -d)
trap 'rm -rf "$temp"' EXIT
go build -o "$temp/old" "./$library"
go build -C .. -o "$temp/new" "oldversions/$library/main.go"
cd "$temp"

# crash starts from a database that the same build has created.
crash() {
	mkdir "$1.data"
	TORNPAGE_DIR=$1.data TORNPAGE_ACKS=/dev/null "./$1" check
	"${TORNPAGE:-tornpage}" crash --dir "$1.data" --run "./$1 run" --check "./$1 check" \
		--model ext4 --sector-size 4096 --images 200 --timeout 1m
}

echo "== $library before the fix"
crash old | tee report
grep -q "$symptom" report || { echo "FAILED: no image failed with: $symptom"; exit 1; }
echo "== $library after the fix"
crash new
