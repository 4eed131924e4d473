package rules

import (
	"fmt"
	"go/build"
	"os"
	"path/filepath"
	"strings"
)

const maxSourceBytes = 256 << 10

// Sources maps file names to their contents.
type Sources map[string]string

// ImportsLog reports whether any file names package recordlog.
func (s Sources) ImportsLog() bool {
	for _, text := range s {
		if strings.Contains(text, `"`+logPackage+`"`) {
			return true
		}
	}
	return false
}

// ReadSources returns the Go files that the compiler would use for the package in
// dir. It ignores tests, subdirectories and all other files.
func ReadSources(dir string) (Sources, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	sources, total := Sources{}, int64(0)
	for _, entry := range entries {
		name := entry.Name()
		if entry.IsDir() || !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") || strings.HasPrefix(name, ".") {
			continue
		}
		info, err := entry.Info()
		if err != nil {
			return nil, err
		}
		if !info.Mode().IsRegular() { // a link could point at the reference solution
			return nil, fmt.Errorf("%s is not a regular file", name)
		}
		if total += info.Size(); total > maxSourceBytes {
			return nil, fmt.Errorf("%s: the Go files exceed the limit of %d KiB", name, maxSourceBytes>>10)
		}
		if used, err := build.Default.MatchFile(dir, name); err == nil && !used {
			continue
		}
		text, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			return nil, err
		}
		sources[name] = string(text)
	}
	return sources, nil
}
