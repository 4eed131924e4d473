//go:build linux && (amd64 || arm64)

package kernel_test

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/simtest/plaingo/internal/kernel"
	"tornpage/experiments/simtest/plaingo/internal/overlay"
)

func matchesIn(t *testing.T, file, pattern string) (names []string) {
	source, err := os.ReadFile(file)
	require.NoError(t, err)
	for _, m := range regexp.MustCompile(pattern).FindAllStringSubmatch(string(source), -1) {
		names = append(names, m[1])
	}
	require.NotEmpty(t, names, "%s has no match of %s", file, pattern)
	return names
}

// A call that is added to the simulator must get a point, or be listed here as one that changes nothing.
func TestEveryChangeIsAPoint(t *testing.T) {
	t.Run("files", func(t *testing.T) {
		changesNothingStored := strings.Fields(`close chdir fchdir getcwd faccessat fstat statfs fstatfs lseek flock fcntl mmap connect
			inotify_add_watch inotify_rm_watch`)
		for _, name := range matchesIn(t, "../vfs/calls.go", `unix\.SYS_(\w+)`) {
			name = strings.ToLower(name)
			number, known := overlay.Syscalls()[name]
			if !known { // it has another name on this architecture
				continue
			}
			isPoint := kernel.FileCallOf([7]int64{number}) != nil
			require.NotEqual(t, slices.Contains(changesNothingStored, name), isPoint, name)
		}
	})

	t.Run("records", func(t *testing.T) {
		points := map[string]*kernel.Call{
			"Call": kernel.Write, "Store": kernel.Store, "Site": kernel.Lock, "Listening": kernel.Listen, "Dial": kernel.Connect, "Segment": kernel.Send, "Datagram": kernel.Send, "Hangup": kernel.Close,
		}
		changesNoConnection := strings.Fields("Idle Output Step Caller Paused Unread Unsupported Deadlock Terminated")
		for _, list := range matchesIn(t, "process.go", `case (wire\..*):`) {
			for kind := range strings.SplitSeq(strings.ReplaceAll(list, "wire.", ""), ", ") {
				require.NotEqual(t, slices.Contains(changesNoConnection, kind), points[kind] != nil, kind)
			}
		}
	})

	require.Len(t, kernel.Calls, len(matchesIn(t, "calls.go", `(?m)^\t(\w+) += (?:&Call|newChange)`)), "each call is listed in Calls")
}
