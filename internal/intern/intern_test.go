package intern

import (
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestEqualSlicesShareAPointer(t *testing.T) {
	for range 3 { // later rounds meet the entries of collected slices
		first := Slice([]int{1, 2})
		runtime.GC()
		require.Same(t, first, Slice([]int{1, 2}))
		require.Equal(t, []int{1, 2}, *first)
		require.NotSame(t, first, Slice([]int{12}))
		runtime.GC()
	}
	require.Nil(t, Slice([]int{}))
}
