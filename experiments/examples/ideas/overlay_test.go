package main

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestMistakeInReadImages plants a mistake for the idea onread. A pageserver's policy only chooses
// when images are built, so the mistake is in the pageserver: it takes the page that a read has
// built for the newest version. The test compiles the pageserver and its users again.
func TestMistakeInReadImages(t *testing.T) {
	const correct, mistaken = "layer.Version{LSN: lsn, Kind: layer.Image,", "layer.Version{LSN: t.ingestedLSN, Kind: layer.Image,"
	original, err := filepath.Abs("../../../engine/lake/internal/pageserver/pushdown.go")
	require.NoError(t, err)
	source, err := os.ReadFile(original)
	require.NoError(t, err)
	require.Equal(t, 1, strings.Count(string(source), correct))

	dir := t.TempDir()
	edited, overlay, binary := filepath.Join(dir, "pushdown.go"), filepath.Join(dir, "overlay.json"), filepath.Join(dir, "ideas.exe")
	require.NoError(t, os.WriteFile(edited, []byte(strings.Replace(string(source), correct, mistaken, 1)), 0o600))
	replacements, err := json.Marshal(map[string]map[string]string{"Replace": {original: edited}})
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(overlay, replacements, 0o600))
	output, err := exec.CommandContext(t.Context(), "go", "build", "-overlay", overlay, "-o", binary, ".").CombinedOutput()
	require.NoError(t, err, "%s", output)

	hunt := exec.CommandContext(t.Context(), binary, "hunt", "onread/register", "--seeds", "300", "--shrink", "0", "--out", dir)
	output, _ = hunt.CombinedOutput()
	require.Equal(t, 1, hunt.ProcessState.ExitCode(), "%s", output)
	t.Log(strings.SplitN(string(output), "\n", 2)[0])
}
