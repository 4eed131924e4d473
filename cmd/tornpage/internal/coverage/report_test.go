package coverage

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/tools/cover"
)

func TestReport(t *testing.T) {
	const source = `package p
func half(b bool) {
	if b {
		println()
	}
}
func (t *T) unused() { println(); println() }
`
	const engine = `mode: set
tornpage/engine/p/p.go:2.19,3.7 1 1
tornpage/engine/p/p.go:3.7,5.3 1 0
tornpage/engine/p/p.go:7.22,7.46 2 0
`
	root := t.TempDir()
	require.NoError(t, os.MkdirAll(filepath.Join(root, "engine/p"), 0o700))
	require.NoError(t, os.WriteFile(filepath.Join(root, "engine/p/p.go"), []byte(source), 0o600))
	files, err := cover.ParseProfilesFromReader(strings.NewReader(engine + "tornpage/engine/host/oshost/real.go:1.1,2.2 9 0\n"))
	require.NoError(t, err)
	r, err := newReport(root, files)
	require.NoError(t, err)
	require.Equal(t, []Package{{"engine/p", Count{4, 1, 25}}}, r.Packages)
	require.Equal(t, r.Packages[0].Count, r.Count)
	require.Equal(t, []Function{{"T.unused", "engine/p/p.go", 7, 2}}, r.NeverRun)
	var profile strings.Builder
	require.NoError(t, r.WriteProfile(&profile))
	require.Equal(t, engine, profile.String())
}
