# Step runner shared by .ci/run, .ci/soak and .ci/refresh. A script lists its steps in the
# array "steps", defines step_NAME for each, and calls run_steps "$@". Steps that
# are left out on purpose go in the array "omitted".
journal=
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

export GOGC=400 # the compiler and the linters spend much of their time collecting garbage
# Debug information slows every build, and vet has a step of its own. The tag adds the tests that the quick tier would only skip.
GOFLAGS="$(go env GOFLAGS) -gcflags=all=-dwarf=false -ldflags=-w -vet=off -tags=full"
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

# hunt_zoo hunts planted bugs once. It also fails on a bug of the real engine, which the command only reports.
hunt_zoo() {
	tornpage zoo --trials 1 --no-shrink "$@" | tee "$scratch/zoo"
	! grep -q 'fails without any planted bug' "$scratch/zoo"
}

# notice saves a message for the end of the run, where it cannot scroll away.
notice() { printf '%s\n' "$@" >>"$scratch/notices"; }

# check_steps fails if a step is in no list, because nothing would ever run it.
check_steps() {
	local name
	for name in $(compgen -A function step_); do
		if [[ " ${steps[*]} ${omitted[*]:-} " != *" ${name#step_} "* ]]; then
			echo "$0 defines $name, but \"${name#step_}\" is not in its list of steps" >&2
			return 1
		fi
	done
}

# source_version identifies the source for which the journal records a step.
source_version() { { git rev-parse HEAD; git diff HEAD; } | git hash-object --stdin; }

# run_steps runs the named steps, or all. A step stops at its first error, later
# steps still run, and the exit code is 1 if any failed. If the variable "journal" names
# a file, passed steps are recorded there, and skipped until source_version changes.
run_steps() {
	local name line commit begin code result failed=0 summary=()
	check_steps || return
	if [[ ${1:-} == --list ]]; then
		printf '%s\n' "${steps[@]}"
		return
	fi
	if [[ ${1:-} == --list-all ]]; then
		compgen -A function step_ | sed 's/^step_//'
		return
	fi
	(($#)) || set -- "${steps[@]}"
	for name; do
		if ! declare -F "step_$name" >/dev/null; then
			echo "unknown step \"$name\"; $0 --list-all shows them" >&2
			return 64
		fi
	done
	[[ -z $journal ]] || commit=$(source_version)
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
		(set -e; "step_$name")
		code=$? result=ok
		((code == 0)) || result="FAILED ($code)" failed=1
		summary+=("$(printf '%5ds  %-12s %s' $((SECONDS - begin)) "$name" "$result")")
		[[ -z $journal || $result != ok ]] || echo "$commit ${summary[${#summary[@]} - 1]}" >>"$journal"
	done
	printf '\n=== summary (%ds)\n' "$SECONDS"
	printf '%s\n' "${summary[@]}"
	if [[ -s $scratch/notices ]]; then
		printf '\n=== notices\n'
		awk '!seen[$0]++' "$scratch/notices"
	fi
	return "$failed"
}
