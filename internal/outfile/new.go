package outfile

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
)

// Content writes a file for WriteNew. stem is the file's path without its extension.
type Content func(w io.Writer, stem string) error

// Text returns the Content of a fixed text.
func Text(text string) Content {
	return func(w io.Writer, _ string) error {
		_, err := io.WriteString(w, text)
		return err
	}
}

// Part is one of several files that describe the same thing, and differ in their extension.
type Part struct {
	Extension string
	Content   Content // nil: the part is not written, but an unrelated file must not seem to be it
}

// WriteFailure is WriteNew for the plan, bundle and report of a run. Each may be nil.
func WriteFailure(stem string, plan, bundle, report Content) (string, error) {
	return WriteNew(stem, Part{".plan", plan}, Part{".bundle", bundle}, Part{".html", report})
}

// WriteNew saves files whose names the user has not chosen, so it replaces none. It uses the first
// of stem, stem-2, stem-3, ... that is free or already holds the same contents, and returns that stem.
func WriteNew(stem string, parts ...Part) (string, error) {
	if err := os.MkdirAll(filepath.Dir(stem), 0o777); err != nil {
		return "", writeError(filepath.Dir(stem), err)
	}

	for n := 1; ; n++ {
		candidate := filepath.ToSlash(stem)
		if n > 1 {
			candidate += fmt.Sprintf("-%d", n)
		}

		err := createParts(candidate, parts)
		if err == nil {
			return candidate, nil
		}
		if !errors.Is(err, fs.ErrExist) {
			return "", err
		}
	}
}

// createParts creates the parts that do not exist yet. It returns fs.ErrExist if the stem belongs to other files.
func createParts(stem string, parts []Part) error {
	var missing []Part
	var hasSame, hasUnknown bool
	for _, p := range parts {
		name := stem + p.Extension
		_, err := os.Lstat(name)
		switch {
		case isReserved(name):
			return fs.ErrExist
		case err != nil:
			missing = append(missing, p)
		case p.Content == nil:
			hasUnknown = true
		case holds(name, stem, p.Content):
			hasSame = true
		default:
			return fs.ErrExist
		}
	}
	if hasUnknown && !hasSame {
		return fs.ErrExist
	}

	for _, p := range slices.DeleteFunc(missing, func(p Part) bool { return p.Content == nil }) {
		if err := createPart(stem, p); err != nil {
			return writeError(stem+p.Extension, err)
		}
	}
	return nil
}

// createPart uses no temporary file, because only O_EXCL keeps two processes from taking the same name.
func createPart(stem string, p Part) error {
	file, err := os.OpenFile(stem+p.Extension, os.O_WRONLY|os.O_CREATE|os.O_EXCL, Permitted(0o666))
	if err != nil {
		return err
	}

	w := bufio.NewWriter(file)
	if err := cmp.Or(p.Content(w, stem), w.Flush(), file.Sync(), file.Close()); err != nil {
		_ = os.Remove(file.Name()) // it is incomplete
		return err
	}
	return nil
}

// holds reports whether a file has exactly the given content.
func holds(name, stem string, content Content) bool {
	if info, err := os.Stat(name); err != nil || !info.Mode().IsRegular() { // opening a pipe would block
		return false
	}
	file, err := os.Open(name)
	if err != nil {
		return false
	}
	defer file.Close()

	if content(comparingWriter{file}, stem) != nil {
		return false
	}
	_, err = file.Read(make([]byte, 1))
	return err == io.EOF
}

// comparingWriter fails at the first write that differs from the next bytes of a reader.
type comparingWriter struct{ expected io.Reader }

func (c comparingWriter) Write(b []byte) (int, error) {
	want := make([]byte, len(b))
	if _, err := io.ReadFull(c.expected, want); err != nil || !bytes.Equal(want, b) {
		return 0, fs.ErrExist
	}
	return len(b), nil
}
