package driver

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"tornpage/internal/outfile"
)

// fileSet holds the contents of files that belong together, by what follows their common stem, such as ".html".
type fileSet map[string][]byte

// save writes the files under the first of STEM, STEM-2, STEM-3 and so on at which that replaces nothing,
// and returns that stem. A file that already has its contents is reused, so a repeated test adds no copies.
//
// created are the files that did not exist. After an error, none of them is left.
func (set fileSet) save(stem string) (saved string, created []string, err error) {
	if err := os.MkdirAll(filepath.Dir(stem), 0o755); err != nil {
		return "", nil, err
	}

	saved = stem
	for n := 2; ; n++ {
		created, err = set.create(saved)
		if err == nil {
			return saved, created, nil
		}
		for _, file := range created {
			_ = os.Remove(file) // the first error says more
		}
		if !errors.Is(err, fs.ErrExist) {
			return "", nil, err
		}
		saved = fmt.Sprintf("%s-%d", stem, n)
	}
}

// create writes the files that are missing. Its error is fs.ErrExist if one has other contents.
func (set fileSet) create(stem string) (created []string, err error) {
	for _, suffix := range slices.Sorted(maps.Keys(set)) {
		file := stem + suffix
		if old, err := os.ReadFile(file); err == nil && bytes.Equal(old, set[suffix]) {
			continue
		}

		// An exclusive creation claims the name, also against another test process.
		claim, err := os.OpenFile(file, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o666)
		if err != nil {
			return created, err
		}
		created = append(created, file)
		if err := errors.Join(claim.Close(), outfile.WriteBytes(file, set[suffix])); err != nil {
			return created, err
		}
	}
	return created, nil
}
