package run_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/experiments/harness/run"
)

func TestCrashLoopsAreGroupedByTheirError(t *testing.T) {
	group := func(what, crashLoop string) run.Breach {
		return run.GroupOf(checkers.Verdict{Check: "progress", Result: checkers.Broken, What: what, Evidence: checkers.Evidence{CrashLoop: crashLoop}})
	}
	const client, audit = "worker 1 committed nothing", "the final audit did not finish"

	redo := group(client, "db exited on 12 consecutive starts: no tuple at item 2")
	require.Equal(t, redo, group(audit, "db exited on 23 consecutive starts: no tuple at item 11"))
	require.NotEqual(t, redo, group(client, "db exited on 12 consecutive starts: bad checksum"))
	require.Equal(t, audit, group(audit, "").Cause)
}
