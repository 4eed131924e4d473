package planted

import (
	"crypto/sha256"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// Identity names the source that results depend on, for a journal: what was
// found in another engine, world or load does not count. Bugs are no part of
// it, since each trial is kept with its own.
func Identity(root string) (string, error) {
	h := sha256.New()
	for _, top := range []string{"checkers", "engine", "experiments", "faults", "model", "sim"} {
		err := filepath.WalkDir(filepath.Join(root, top), func(name string, d fs.DirEntry, err error) error {
			if err != nil || d.IsDir() || filepath.Ext(name) != ".go" || strings.HasSuffix(name, "_test.go") {
				return err
			}
			text, err := os.ReadFile(name)
			if err == nil {
				_, err = fmt.Fprintf(h, "%s %d\n%s", d.Name(), len(text), text)
			}
			return err
		})
		if err != nil {
			return "", err
		}
	}
	return fmt.Sprintf("planted bugs in source %x", h.Sum(nil)[:8]), nil
}
