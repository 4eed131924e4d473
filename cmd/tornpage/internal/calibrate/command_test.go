package calibrate

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestDefaultOutputReplacesOnlyItsOwnDraft(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("server.conf", []byte("mine"), 0o600))

	var out outputFile
	require.NoError(t, out.write(&profile{Gaps: []string{"a draft"}}))
	require.NoError(t, out.write(&profile{}))

	files, _ := filepath.Glob("*")
	require.Equal(t, []string{"server-2.conf", "server.conf"}, files)
	mine, err := os.ReadFile("server.conf")
	require.NoError(t, err)
	require.Equal(t, "mine", string(mine))
}
