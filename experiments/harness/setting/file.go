package setting

import (
	"crypto/sha256"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strings"

	"tornpage/faults"
	"tornpage/internal/outfile"
)

// BuiltinFile is the default of a File, for which the workload supplies the contents.
const BuiltinFile = "builtin"

const (
	maxFileSize = 64 << 20
	pinMark     = "@sha256:"
)

// File is the value of a setting that names a file: PATH as typed, or
// PATH@sha256:DIGEST once pinned, with the path percent-encoded.
type File string

// File reads the name of a file.
func (f Field) File() File {
	f.setting.File = true
	return readField(f, func(v *faults.Values, key string) File { return File(v.String(key, BuiltinFile)) },
		func() (string, string) { return BuiltinFile, "a file, or " + BuiltinFile })
}

// Path returns the file's path.
func (f File) Path() string {
	path, _, pinned := strings.Cut(string(f), pinMark)
	if decoded, err := url.PathUnescape(path); pinned && err == nil {
		return decoded
	}
	return path
}

// Read returns the file's contents. It fails unless they are the pinned ones.
func (f File) Read() (string, error) {
	contents, current, err := f.readAndPin()
	if err != nil {
		return "", err
	}
	_, digest, pinned := strings.Cut(string(f), pinMark)
	switch {
	case !pinned:
		return "", fmt.Errorf("a plan must identify the contents of %s; write %s", f, current)
	case !strings.HasSuffix(current, pinMark+digest):
		return "", fmt.Errorf("%s has changed since the plan was made; restore it, or write %s to use the new contents", f.Path(), current)
	}
	return contents, nil
}

func (f File) readAndPin() (contents, pinned string, err error) {
	path := f.Path()
	if _, err := os.Stat(filepath.Join(path, "toc.dat")); err == nil {
		return "", "", fmt.Errorf("%s is in pg_dump's directory format; convert it to SQL with: pg_restore -f dump.sql %[1]s", path)
	}
	if info, err := os.Stat(path); err == nil && (!info.Mode().IsRegular() || info.Size() > maxFileSize) {
		return "", "", fmt.Errorf("%s: expected a regular file of at most %d MiB", path, maxFileSize>>20)
	}
	if err := outfile.ProtectInput(path); err != nil {
		return "", "", err
	}
	data, err := os.ReadFile(path)
	digest := sha256.Sum256(data)
	return string(data), fmt.Sprintf("%s%s%x", strings.ReplaceAll(url.PathEscape(path), "%2F", "/"), pinMark, digest[:8]), err
}

// PinFile adds a digest of the contents to the name of a file, so that a saved plan
// or result cannot be reused with other contents. It returns other values unchanged.
func (s Setting) PinFile(value string) (string, error) {
	if !s.File || value == BuiltinFile || strings.Contains(value, pinMark) {
		return value, nil
	}
	_, pinned, err := File(value).readAndPin()
	if err != nil {
		return "", fmt.Errorf("%s: %w", s.Key, err)
	}
	return pinned, nil
}
