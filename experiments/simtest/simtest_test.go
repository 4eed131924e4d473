package simtest_test

import (
	"flag"
	"fmt"
	"runtime"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/simtest"
)

// recorder keeps what a test logs and why it stops, instead of failing the real test.
type recorder struct {
	testing.TB
	log, fatal string
}

func (r *recorder) Logf(format string, args ...any) { r.log += fmt.Sprintf(format, args...) }

func (r *recorder) Fatalf(format string, args ...any) {
	r.fatal = fmt.Sprintf(format, args...)
	runtime.Goexit()
}

func runBuiltin(t *testing.T, name string) *recorder {
	r := &recorder{TB: t}
	var test sync.WaitGroup
	test.Go(func() { simtest.Builtin(r, name) }) // Fatalf ends its goroutine
	test.Wait()
	return r
}

func TestBuiltin(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, flag.Set("tornpage.seeds", "3"))

	r := runBuiltin(t, "local/register")
	require.Empty(t, r.fatal)
	require.Contains(t, r.log, "seeds 1 to 3: ")

	require.Contains(t, runBuiltin(t, "local/nothing").fatal, "local/register")
}
