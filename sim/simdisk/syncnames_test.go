package simdisk

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSyncNamesCoversOnlyMatchingNames(t *testing.T) {
	otherSurvived := map[bool]bool{}
	for key := range uint64(40) {
		d := New(Config{}, key)
		for _, name := range []string{"a|moved", "a|other", "b|new"} {
			_, err := d.Open(name, true)
			require.NoError(t, err)
		}
		require.NoError(t, d.Rename("a|moved", "b|moved"))
		require.NoError(t, d.SyncNamesTo(d.DirPoint(), func(name string) bool { return strings.HasPrefix(name, "b|") }))
		d.PowerOff()
		names := d.List()
		require.Equal(t, []string{"b|moved", "b|new"}, names[len(names)-2:])
		require.NotContains(t, names, "a|moved")
		otherSurvived[len(names) == 3] = true
	}
	require.Len(t, otherSurvived, 2, "the unsynced name must be both kept and lost")
}
