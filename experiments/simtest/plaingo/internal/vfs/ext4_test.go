//go:build linux && (amd64 || arm64)

package vfs

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"tornpage/internal/crash/realfs"
)

// Package crash tests its model against the same list.
func TestExt4SavesTheListedRenames(t *testing.T) {
	text, err := os.ReadFile("../../../../../internal/crash/testdata/ext4-renames")
	require.NoError(t, err)

	for line := range strings.Lines(string(text)) {
		want, script, _ := strings.Cut(strings.TrimSpace(line), ": ")
		if strings.HasPrefix(want, "#") {
			continue
		}

		for _, config := range []Config{{Ext4: true}, {Ordered: true}} {
			lost := false
			afterPowerFailures(t, realfs.ParseScript(script), config, 20, func(files []realfs.File) bool {
				lost = slices.ContainsFunc(files, func(f realfs.File) bool { return f.Path == "d/c" })
				return lost
			})
			assert.Equal(t, want == "lost", lost, "%s with %+v", script, config)
		}
	}
}
