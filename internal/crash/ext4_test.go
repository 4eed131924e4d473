package crash

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"tornpage/internal/crash/realfs"
)

func TestExt4SavesTheListedRenames(t *testing.T) {
	text, err := os.ReadFile("testdata/ext4-renames")
	require.NoError(t, err)

	for line := range strings.Lines(string(text)) {
		want, script, _ := strings.Cut(strings.TrimSpace(line), ": ")
		if strings.HasPrefix(want, "#") {
			continue
		}

		r, points := recordScript(realfs.ParseScript(script))
		d := newDevice(r, Ext4, 0)
		d.advance(points[len(points)-1])
		leastSaved := d.build(d.lose(func(*effect) bool { return true }))
		assert.Equal(t, want == "lost", inodeOf(leastSaved, "d/c") != 0, script)
	}
}
