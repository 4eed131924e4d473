//go:build linux && (amd64 || arm64) && !tornpage_guest

package plaingo

import (
	"strings"
	"testing"

	"tornpage/experiments/simtest/plaingo/internal/vfs"
)

func TestPercentRoundedUp(t *testing.T) {
	for part, want := range map[int]int{1: 1, 2: 1, 105: 50, 210: 100} {
		if got := percentRoundedUp(part, 210); got != want {
			t.Errorf("%d of 210 is %d%%, want %d%%", part, got, want)
		}
	}
}

func TestExt4VerdictOfALibrary(t *testing.T) {
	savedLate := loss{Loss: vfs.Loss{Change: vfs.Change{IsName: true, SavedOnExt4: true}, Answered: true}}
	got := libraryWords.Replace(new(lossSearch).judgeExt4([]loss{savedLate}))
	if want := "but a call has returned by then"; !strings.Contains(got, want) {
		t.Errorf("want %q in %q", want, got)
	}
}
