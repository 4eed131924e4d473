//go:build amd64 || arm64

package main

import (
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/cmd/tornpage/internal/app"
)

func TestReleasedCrashFinding(t *testing.T) {
	for _, release := range []string{"e4f8b569", "386a62ad", "a56e5360", "df87e29a", "64fb1ad4"} {
		t.Run(release, func(t *testing.T) {
			inCopyOf(t, "testdata/"+release)
			stdout, stderr, code := call("crash", "--replay", "rename.crash", "--check", `grep -qE "old|new" "$TORNPAGE_DIR/config"`)
			require.Equal(t, app.ExitViolation, code, "%s%s", stdout, stderr)
		})
	}
}
