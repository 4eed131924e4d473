#!/usr/bin/env bash
# Replays the findings of docs/tools/findings.md and of README.md, and fails if one no longer shows.
#
#   findings/replay.sh                 all of them
#   findings/replay.sh FOLDER NAME     one, with its explanation; the page's column "Replay" has these two words
#
# FOLDER is below experiments/examples. NAME is a test that passes when it sees its failure, or a plan in the folder's
# testdata. A plan must fail with output that matches each of its comments "# expect: REGEXP".
# Its comments "# toolchain:" and "# flag:" say how to run it.
# Further arguments go to the test of a plan, such as -tornpage.export=/tmp/disks.
set -euo pipefail
cd "$(dirname "$0")/../.."
export TORNPAGE_REQUIRE=1
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# comments KEY FILE prints the values of the comments "# KEY: VALUE".
comments() { sed -n "s/^# $1: //p" "$2"; }

replay_plan() {
	local file=$1/testdata/$2 patterns pattern toolchain flags
	patterns=$(comments expect "$file") && [[ -n $patterns ]] || { echo "$file expects nothing"; return 1; }
	toolchain=$(comments toolchain "$file")
	mapfile -t flags < <(comments flag "$file")

	if env ${toolchain:+"GOTOOLCHAIN=$toolchain"} go test -C "$1" -count=1 -timeout 1h "${flags[@]}" \
		-run "^$(awk '$1 == "scenario" { print $2 }' "$file")\$" -tornpage.shrink=0 -tornpage.plan="testdata/$2" "${@:3}" 2>&1 | tee "$work/plan"; then
		return 1
	fi

	while read -r pattern; do
		grep -aEq -e "$pattern" "$work/plan" || { echo "the output does not match: $pattern"; return 1; }
	done <<<"$patterns"
}

# replay_test does not accept a test that is skipped or does not exist.
replay_test() {
	local flags=()
	[[ $1 != scripts ]] || flags=(-slow)
	go test -C "$1" -v -count=1 -timeout 1h -run "^$2\$" "${flags[@]}" 2>&1 | tee "$work/test" &&
		grep -aq -e "^--- PASS: $2 " "$work/test" && ! grep -aq -e '--- SKIP' "$work/test"
}

replay() {
	if [[ $1 == oldversions ]]; then
		go build -C ../.. -o "$work/tornpage" ./cmd/tornpage && TORNPAGE=$work/tornpage oldversions/compare.sh "$2"
	elif [[ $2 == *.plan ]]; then
		replay_plan "$@"
	else
		replay_test "$@"
	fi
}

if (($# == 1)); then
	echo "usage: $0 [FOLDER NAME]" >&2
	exit 64
elif (($# > 1)); then
	replay "$@" || { echo "MISSING: $1 $2"; exit 1; }
	echo "reproduced: $1 $2"
	exit
fi

# Every row of a table with the column "Replay" counts, so that a row without a valid command fails.
rows=$(awk -F'|' '!/^\|/ { table = 0 } table && !/^\|-/ { gsub(/`/, ""); print $(NF - 1) } /\| Replay \|$/ { table = 1 }' ../../docs/tools/findings.md servers/findings/README.md)
missing=0
while read -r folder name; do
	if [[ -n $name ]] && replay "$folder" "$name" </dev/null >"$work/output" 2>&1; then
		echo "reproduced: $folder $name"
	else
		[[ -z $name ]] || tail -n 40 "$work/output"
		echo "MISSING: $folder $name"
		missing=$((missing + 1))
	fi
done <<<"$rows"
echo "$missing of $(wc -l <<<"$rows") findings are missing"
((missing == 0))
