package playground

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestWriteReplacesOnlyAPlayground(t *testing.T) {
	var page bytes.Buffer
	require.NoError(t, writePage(&page, pageData{Worker: "</script><img>"}))
	require.NotContains(t, page.String(), "<img>")
	site, dir := Site{indexFile: page.Bytes()}, filepath.Join(t.TempDir(), "site")
	require.NoError(t, site.Write(dir))
	require.NoError(t, site.Write(dir))

	index := filepath.Join(dir, indexFile)
	require.NoError(t, os.WriteFile(index, []byte("course page"), 0o600))
	require.ErrorContains(t, site.Write(dir), "not written by tornpage play")
	kept, err := os.ReadFile(index)
	require.NoError(t, err)
	require.Equal(t, "course page", string(kept))

	require.NoError(t, os.Rename(index, filepath.Join(dir, "plans.txt")))
	site["plans.txt"] = nil
	require.ErrorContains(t, site.Write(dir), "plans.txt exists and was not written by tornpage play")
}

func TestCoreBuildOmitsSQL(t *testing.T) {
	packages, err := runGo(t.Context(), ".", "list", "-deps", "./internal/wasm")
	require.NoError(t, err)
	require.NotContains(t, packages, "tornpage/engine/sql", "register what needs SQL in experiments/registry_sql.go")
	require.NotContains(t, packages, "tornpage/experiments/dbrun/deploy", "a browser starts no processes, and the package links the network stack")
}
