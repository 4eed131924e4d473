package main

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSelectTests(t *testing.T) {
	const plain = "func TestPlain(t *T) { add(1, 2) }\nfunc TestProperty(t *T) { rapid.Check(t, nil) }\n"

	for want, source := range map[string]string{
		"^()$":             "package p\n",
		"^(TestSized)$":    "package p\nfunc TestSized(t *T) { run(testtier.Pick(1, 9)) }",
		"^(TestIndirect)$": "package p\nvar n = testtier.Pick(1, 9)\nfunc (w W) run() { use(n) }\nfunc TestIndirect(t *T) { w.run() }",
		"^(FuzzSkipped)$":  "package p\nfunc FuzzSkipped(f *F) { f.Skip() }",
		"^(TestTagged)$":   "//go:build linux && full\n\npackage p\nfunc TestTagged(t *T) {}",
		"^(TestProperty)$": "package p\nfunc init() { testtier.Rapid(5) }",
		".":                "package p\nfunc TestMain(m *M) { seeds = testtier.Pick(1, 9) }",
	} {
		dir := t.TempDir()
		require.NoError(t, os.WriteFile(filepath.Join(dir, "a_test.go"), []byte("package p\n"+plain), 0o644))
		require.NoError(t, os.WriteFile(filepath.Join(dir, "b_test.go"), []byte(source), 0o644))

		pattern, err := selectTests(dir)
		require.NoError(t, err)
		require.Equal(t, want, pattern, source)
	}
}
