# Step runner shared by .ci/run, .ci/soak and .ci/refresh. A script lists its default steps in the
# array "steps" and the others in "further", defines step_NAME for each, and calls run_steps "$@".
journal=
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

export GOGC=400 # the compiler and the linters spend much of their time collecting garbage
# No flag may change how a package compiles, or these scripts would share no build cache with a plain "go test".
# Vet has a step of its own. The tag adds the tests that the quick tier would only skip.
GOFLAGS="$(go env GOFLAGS) -ldflags=-w -vet=off -tags=full"
export GOFLAGS

release=ea5f7a41 # programs that follow its manual must keep working

# .ci/run skips these tests of the full tier, and .ci/soak runs them. Those of the first line compile
# large programs, and the others repeat runs or simulate for long.
slow_tests='Zoo|Edit|PlantedBugsBreakGuarantees|StopWithDelve|PlaygroundInChromium|SavedFailureOutlastsAnUnrelatedEdit'
slow_tests+='|RunsAreRepeatable|HashesDoNotDependOnTheRuntime|StrategiesDrawGoodPlans'
slow_tests+='|SlowPlansPass|CorrectServers|Figures|ShortFormsAgreeWithPostgreSQL'
slow_tests+='|FailureNamesTheStrongestPromise|NamedPromiseSurvivesTheSweep'
slow_tests+='|GuaranteesOfAllDesigns|MergeEqualsOneMachine|ServerIsScaledDown|PolicyWithALimitOfUptime'
slow_tests+='|LateHeartbeatsAreAStall|CorrelatedLoadGroupsCommits|HuntsTearUnprotectedPages.*|StallNamesItsDependency'
slow_tests+='|StatementsAgreeWithTheExportedHistory|ReportAgreesWithItselfAndItsReruns'
slow_tests+='|RacesAgreeWithPostgres' # a real server's schedule differs from run to run
slow_tests="^Test($slow_tests)\$"

# .ci/run tests this package only in the quick tier, and .ci/soak in the full one.
slow_package=tornpage/experiments/simtest/plaingo

# tornpage runs the command line, building it on first use. The timeout only guards against a hang.
tornpage() {
	[[ -x $scratch/tornpage ]] || go build -o "$scratch/tornpage" ./cmd/tornpage || return
	echo "\$ tornpage $*" >&2
	timeout --foreground 30m "$scratch/tornpage" "$@"
}

# check_out_release puts the last release's manual and examples into $scratch/$release, and makes them use this tree.
# Unlike a replace directive, a workspace shares this tree's build cache.
check_out_release() {
	local old=$scratch/$release toy=experiments/simtest/kvtest/testdata/toy
	mkdir "$old"
	git archive "$release" README.md NOTES.md go.sum docs experiments/{examples,testdata,demo/plans,labs/testdata} "$toy" | tar -x -C "$old"
	printf 'module tornpage/released\ngo 1.26.0\n' >"$old/go.mod"
	(cd "$old" && go mod edit -dropreplace tornpage experiments/examples/go.mod && go mod edit -dropreplace tornpage "$toy/go.mod")
	(cd "$old" && go work init . experiments/examples "$toy" "$OLDPWD" && go work edit -replace "tornpage@v0.0.0=$OLDPWD")
}

# lint_module runs vet and staticcheck on packages of a nested module, which ./... does not include.
# It leaves the shell in that module's folder.
lint_module() {
	local staticcheck
	staticcheck=$(go tool -n staticcheck)
	cd "$1"
	go vet "${@:2}"
	"$staticcheck" "${@:2}"
}

# notice saves a message for the end of the run, where it cannot scroll away.
notice() { printf '%s\n' "$@" >>"$scratch/notices"; }

# steps_of prints the steps that .ci/checks lists for an occasion.
steps_of() { awk -v when="$1" '$1 == when { print $2 }' .ci/checks; }

# run_step runs one step. A script can redefine it.
run_step() { "step_$1"; }

# record_times appends the times of a step, and of the packages in its log, to the file $times.
record_times() {
	printf '%d\t%s\t\n' "$2" "$1"
	awk -v step="$1" '($1 == "ok" || $1 == "FAIL") && $3 ~ /^[0-9.]+s$/ { printf "%.1f\t%s\t%s\n", $3, step, $2 }' "$3"
} >>"$times"

print_slowest_packages() {
	sort -rn "$times" | awk -F '\t' '$3 && ++n <= 10 {
		if (n == 1) print "\n=== slowest packages"
		printf "%5ds  %-12s %s\n", $1, $2, $3
	}'
}

# source_version identifies the source for which the journal records a step.
source_version() { { git rev-parse HEAD; git diff HEAD; } | git hash-object --stdin; }

# run_steps runs the named steps, or all. A step stops at its first error, later
# steps still run, and the exit code is 1 if any failed. If the variable "journal" names
# a file, passed steps are recorded there, and skipped until source_version changes.
run_steps() {
	local name line commit begin code result failed=0 summary=()
	local all=("${steps[@]}" ${further[@]+"${further[@]}"}) out=out/${0##*/}
	local times=$out/times.tsv
	if [[ ${1:-} == --list ]]; then
		printf '%s\n' "${steps[@]}"
		return
	fi
	if [[ ${1:-} == --list-all ]]; then
		printf '%s\n' "${all[@]}"
		return
	fi
	(($#)) || set -- "${steps[@]}"
	for name; do
		if [[ " ${all[*]} " != *" $name "* ]]; then
			echo "unknown step \"$name\"; $0 --list-all shows them" >&2
			return 64
		fi
	done
	[[ -z $journal ]] || commit=$(source_version)
	mkdir -p "$out"
	: >"$times"
	exec 2>&1
	trap 'exit 130' INT
	go version
	set +e
	for name; do
		if [[ -f $journal ]] && line=$(grep -m1 -E "^$commit +[0-9]+s  $name " "$journal"); then
			summary+=("${line#"$commit "} (earlier run)")
			continue
		fi

		printf '\n=== %s\n' "$name"
		begin=$SECONDS
		# Not part of an "if" or "||", where bash would ignore set -e.
		(set -e; run_step "$name") 2>&1 | tee "$out/$name.log"
		code=${PIPESTATUS[0]} result=ok
		record_times "$name" $((SECONDS - begin)) "$out/$name.log"
		((code == 0)) || result="FAILED ($code)" failed=1
		summary+=("$(printf '%5ds  %-12s %s' $((SECONDS - begin)) "$name" "$result")")
		[[ -z $journal || $result != ok ]] || echo "$commit ${summary[${#summary[@]} - 1]}" >>"$journal"
	done
	print_slowest_packages
	printf '\n=== summary (%ds); %s has the logs and all times\n' "$SECONDS" "$out"
	printf '%s\n' "${summary[@]}"
	if [[ -s $scratch/notices ]]; then
		printf '\n=== notices\n'
		awk '!seen[$0]++' "$scratch/notices"
	fi
	return "$failed"
}
