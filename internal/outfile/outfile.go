// Package outfile writes output files, and checks before long work starts that they
// can be written. Create and Write replace a file that the user has named. Every
// other file is saved with WriteNew, which replaces nothing.
//
// To replace a file, data goes to a temporary file beside it, which is synced and renamed
// over it, so a failed or interrupted write leaves the old contents. Symbolic
// links are followed and permissions kept. Devices and pipes are written directly.
package outfile

import (
	"bufio"
	"crypto/rand"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
)

// File is a buffered output file that appears under its name on Commit.
type File struct {
	*bufio.Writer
	file   *os.File
	name   string // as the user gave it
	target string // what file is renamed to; "" if it is written directly
}

// Create starts writing a file. The caller must call Commit or Discard.
func Create(name string) (*File, error) {
	f := &File{name: name}
	if err := f.open(); err != nil {
		return nil, writeError(name, err)
	}
	f.Writer = bufio.NewWriterSize(f.file, 64<<10)
	pending.Store(f, nil)
	return f, nil
}

func (f *File) open() (err error) {
	f.target = f.name
	old, err := os.Stat(f.name)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if old != nil {
		// Opening also rejects a read-only file, which a rename would replace.
		if f.file, err = os.OpenFile(f.name, os.O_WRONLY|os.O_APPEND, 0); err != nil || isStream(old) {
			f.target = ""
			return err
		}
		_ = f.file.Close() // nothing was written
		if f.target, err = filepath.EvalSymlinks(f.name); err != nil {
			return err
		}
	}

	if old == nil {
		f.file, err = createTemp(f.target, Permitted(0o666))
	} else if f.file, err = createTemp(f.target, 0o600); err == nil {
		_ = f.file.Chmod(Permitted(old.Mode().Perm())) // some file systems have no permissions
	}
	return err
}

// createTemp differs from os.CreateTemp in that the umask decides the permissions.
func createTemp(target string, mode fs.FileMode) (*os.File, error) {
	return os.OpenFile(filepath.Join(filepath.Dir(target), tempPrefix(target)+rand.Text()), os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
}

// tempPrefix starts the name of every temporary file for a target, whose own name may be too long to be a part of it.
func tempPrefix(target string) string {
	return fmt.Sprintf(".tornpage-%08x-", crc32.ChecksumIEEE([]byte(filepath.Base(target))))
}

// isStream reports whether a file must not be replaced: a device, a pipe, or
// the file that standard output or standard error is redirected to.
func isStream(info fs.FileInfo) bool {
	for _, std := range []*os.File{os.Stdout, os.Stderr} {
		if s, err := std.Stat(); err == nil && os.SameFile(s, info) {
			return true
		}
	}
	return !info.Mode().IsRegular() && !info.IsDir()
}

// Commit makes the file visible under its name. It reports earlier write errors.
func (f *File) Commit() error {
	defer f.Discard()
	err := f.Flush()
	if err == nil && f.target != "" {
		err = f.file.Sync()
	}
	if err == nil {
		err = f.file.Close()
	}
	if err == nil && f.target != "" {
		err = os.Rename(f.file.Name(), f.target)
	}
	return writeError(f.name, err)
}

// Publish makes what has been written visible under the file's name. Later writes are appended to it.
func (f *File) Publish() (err error) {
	if f.target == "" {
		return writeError(f.name, f.Flush())
	}
	if err := f.Commit(); err != nil {
		return err
	}

	f.target = ""
	f.file, err = os.OpenFile(f.name, os.O_WRONLY|os.O_APPEND, 0)
	f.Reset(f.file)
	return writeError(f.name, err)
}

// Discard abandons the file. After Commit it has no effect.
func (f *File) Discard() {
	pending.Delete(f)
	_ = f.file.Close()
	if f.target != "" {
		_ = os.Remove(f.file.Name())
	}
}

// pending is the set of Files that are neither committed nor discarded.
var pending sync.Map

// DiscardAll abandons every unfinished file. A program calls it before it exits.
func DiscardAll() {
	for f := range pending.Range {
		f.(*File).Discard()
	}
}

// Write replaces a file with what write produces, unless write fails.
func Write(name string, write func(io.Writer) error) error {
	f, err := Create(name)
	if err != nil {
		return err
	}
	defer f.Discard()
	if err := write(f); err != nil {
		return err
	}
	return f.Commit()
}

// WriteBytes replaces a file with data.
func WriteBytes(name string, data []byte) error {
	return Write(name, func(w io.Writer) error {
		_, err := w.Write(data)
		return writeError(name, err)
	})
}

// Check returns an error if the file could not be written. It changes nothing,
// but removes the temporary files that a killed writer of this file has left.
func Check(name string) error {
	if info, err := os.Stat(name); err == nil && isStream(info) {
		return nil // opening and closing a pipe would end its reader
	}
	f, err := Create(name)
	if err != nil {
		return err
	}
	f.Discard()

	dir := filepath.Dir(f.target)
	entries, _ := os.ReadDir(dir) // writing does not need this permission
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), tempPrefix(f.target)) {
			_ = os.Remove(filepath.Join(dir, e.Name()))
		}
	}
	return nil
}

// CheckDir returns an error if files could not be written in dir, which need
// not exist yet. It changes nothing.
func CheckDir(dir string) error {
	existing := filepath.Clean(dir)
	for existing != filepath.Dir(existing) {
		if _, err := os.Lstat(existing); !errors.Is(err, fs.ErrNotExist) {
			break
		}
		existing = filepath.Dir(existing)
	}
	f, err := createTemp(filepath.Join(existing, "probe"), 0o600)
	if err == nil {
		err = errors.Join(f.Close(), os.Remove(f.Name()))
	}
	return writeError(dir, err)
}

// Same reports whether writing to one path would overwrite the other. It sees
// through links, and the files need not exist.
func Same(a, b string) bool {
	infoA, errA := os.Stat(a)
	infoB, errB := os.Stat(b)
	if errA == nil || errB == nil {
		return errA == nil && errB == nil && infoA.Mode().IsRegular() && os.SameFile(infoA, infoB)
	}
	dirA, errA := os.Stat(filepath.Dir(a))
	dirB, errB := os.Stat(filepath.Dir(b))
	return errA == nil && errB == nil && os.SameFile(dirA, dirB) && filepath.Base(a) == filepath.Base(b)
}

// writeError names the user's file in place of the temporary one.
func writeError(name string, err error) error {
	if err == nil {
		return nil
	}
	if path, ok := errors.AsType[*fs.PathError](err); ok {
		err = path.Err
	}
	return fmt.Errorf("cannot write %s: %w", name, err)
}
