// Package tempfile provides large temporary files that cannot outlive the process,
// however it ends, and reports free disk space.
package tempfile

import (
	"fmt"
	"math"
	"os"
)

// Dir returns the directory for large temporary files. It is os.TempDir, unless that
// is kept in memory, as tmpfs is, and /var/tmp is not.
func Dir() string {
	const onDisk = "/var/tmp"
	if statVolume(os.TempDir()).inMemory {
		if v := statVolume(onDisk); v.known && !v.inMemory {
			return onDisk
		}
	}
	return os.TempDir()
}

// volume describes the file system of a directory.
type volume struct {
	known, inMemory bool
	free            int64 // bytes
}

// Free returns how many bytes can be written in dir, or math.MaxInt64 if that is not known.
func Free(dir string) int64 {
	if v := statVolume(dir); v.known {
		return v.free
	}
	return math.MaxInt64
}

// Check returns an error unless Dir can take so many bytes. Its text starts with
// "needs", for the caller to put a subject in front.
func Check(need int64) error {
	dir := Dir()
	problem := ""
	if file, err := create(dir); err != nil {
		problem = fmt.Sprintf("cannot write there: %v", err)
	} else if v := statVolume(dir); file.Close() == nil && v.inMemory {
		problem = "that directory is kept in memory"
	} else if v.known && v.free < need {
		problem = fmt.Sprintf("only %.1f GiB is free", float64(v.free)/(1<<30))
	} else {
		return nil
	}
	return fmt.Errorf("needs up to %.1f GiB of temporary disk space in %s, but %s", float64(need)/(1<<30), dir, problem)
}

// File is a temporary file in Dir that is created by its first write. It has no name,
// or on Windows is deleted on close. Reads may be concurrent; writes may not.
type File struct {
	file *os.File
	dir  string
}

// Error is a failure of a File, usually a full disk.
type Error struct {
	Dir string
	Err error
}

func (e *Error) Error() string { return fmt.Sprintf("temporary file in %s: %v", e.Dir, e.Err) }
func (e *Error) Unwrap() error { return e.Err }

func (f *File) wrap(err error) error {
	if path, ok := err.(*os.PathError); ok {
		err = path.Err // its name would only mislead
	}
	if err == nil {
		return nil
	}
	return &Error{f.dir, err}
}

// WriteAt implements io.WriterAt.
func (f *File) WriteAt(b []byte, off int64) (n int, err error) {
	if f.file == nil {
		f.dir = Dir()
		f.file, err = create(f.dir)
	}
	if err == nil {
		n, err = f.file.WriteAt(b, off)
	}
	return n, f.wrap(err)
}

// ReadAt implements io.ReaderAt for bytes that have been written.
func (f *File) ReadAt(b []byte, off int64) (int, error) {
	n, err := f.file.ReadAt(b, off)
	return n, f.wrap(err)
}

// Close frees the file's space. The garbage collector does so for a file that is never closed.
func (f *File) Close() {
	if f.file != nil {
		_ = f.file.Close() // nobody will read it again
	}
}
