package reseed_test

import (
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/internal/reseed"
)

var rewrite = flag.Bool("rewrite", false, "as in the packages that use reseed")

func TestFileSavesTheSeedThatShowsTheEffect(t *testing.T) {
	const plan = "tornpage plan 1\nscenario local/register\nseed      7 # a comment\nat 1ms kill db\n"
	name := filepath.Join(t.TempDir(), "test.plan")
	require.NoError(t, os.WriteFile(name, []byte(plan), 0o644))
	require.Equal(t, plan, reseed.File(t, name, func(string) bool { return true }))

	*rewrite = true
	defer func() { *rewrite = false }()
	found := reseed.File(t, name, func(plan string) bool { return strings.Contains(plan, " 12 ") })
	require.Equal(t, strings.Replace(plan, "7", "12", 1), found)

	saved, err := os.ReadFile(name)
	require.NoError(t, err)
	require.Equal(t, found, string(saved))
}
