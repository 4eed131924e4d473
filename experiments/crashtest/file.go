package crashtest

import (
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"tornpage/internal/crash"
)

// File is an open file or directory of an FS. Its methods behave like those of os.File.
type File struct {
	fs         *FS
	name       string
	id         crash.InodeID
	flag       int
	offset     int64
	lastListed string // the last name that ReadDir returned
	closed     bool

	seenSyncErrors int // the part of FS.syncErrors that this File has reported, or that came before it
}

// withLock calls do unless the file is closed, and wraps its error.
func (f *File) withLock(verb string, do func() error) error {
	if f == nil {
		return fs.ErrInvalid
	}
	f.fs.mu.Lock()
	defer f.fs.mu.Unlock()
	err := fs.ErrClosed
	if !f.closed {
		err = do()
	}
	if err == nil || err == io.EOF {
		return err
	}
	return &fs.PathError{Op: verb, Path: f.name, Err: err}
}

// Name returns the path with which the file was opened.
func (f *File) Name() string { return f.name }

// Read implements io.Reader.
func (f *File) Read(b []byte) (n int, err error) {
	err = f.withLock("read", func() (err error) {
		n, err = f.read(b, f.offset)
		if f.offset += int64(n); n > 0 {
			return nil
		}
		return err
	})
	return n, err
}

// ReadAt implements io.ReaderAt.
func (f *File) ReadAt(b []byte, offset int64) (n int, err error) {
	err = f.withLock("read", func() (err error) {
		n, err = f.read(b, offset)
		return err
	})
	return n, err
}

func (f *File) read(b []byte, offset int64) (int, error) {
	switch {
	case offset < 0:
		return 0, syscall.EINVAL
	case f.flag&os.O_WRONLY != 0:
		return 0, syscall.EBADF
	case f.fs.state.IsDir(f.id):
		return 0, syscall.EISDIR
	}
	n := f.fs.state.Read(f.id, offset, b)
	if n < len(b) {
		return n, io.EOF
	}
	return n, nil
}

// Write implements io.Writer.
func (f *File) Write(b []byte) (n int, err error) {
	err = f.withLock("write", func() (err error) {
		if f.flag&os.O_APPEND != 0 && f.writable() {
			f.offset = f.fs.state.Inode(f.id).Size
		}
		n, err = f.write(b, f.offset)
		f.offset += int64(n)
		return err
	})
	return n, err
}

// WriteString implements io.StringWriter.
func (f *File) WriteString(s string) (int, error) { return f.Write([]byte(s)) }

// WriteAt implements io.WriterAt.
func (f *File) WriteAt(b []byte, offset int64) (n int, err error) {
	err = f.withLock("write", func() (err error) {
		if offset < 0 || f.flag&os.O_APPEND != 0 {
			return syscall.EINVAL
		}
		n, err = f.write(b, offset)
		return err
	})
	return n, err
}

func (f *File) writable() bool { return f.flag&(os.O_WRONLY|os.O_RDWR) != 0 }

func (f *File) write(b []byte, offset int64) (int, error) {
	switch {
	case !f.writable():
		return 0, syscall.EBADF
	case offset > crash.MaxFileSize-int64(len(b)):
		return 0, syscall.EFBIG
	case len(b) == 0:
		return 0, nil
	}
	o := crash.Op{Kind: crash.OpWrite, Path: crash.Name(f.name), Inode: f.id, Offset: offset, Data: b}
	if f.fs.shortens(o) {
		o.Data, o.Failed = b[:len(b)/2], true
		f.fs.execute(o)
		return len(o.Data), io.ErrShortWrite
	} else if err := f.fs.attempt(o); err != nil {
		return 0, err
	}
	if f.flag&os.O_SYNC != 0 {
		return len(b), f.syncRange(offset, int64(len(b)))
	}
	return len(b), nil
}

// Seek implements io.Seeker.
func (f *File) Seek(offset int64, whence int) (position int64, err error) {
	err = f.withLock("seek", func() error {
		switch whence {
		case io.SeekCurrent:
			offset += f.offset
		case io.SeekEnd:
			offset += f.fs.state.Inode(f.id).Size
		}
		if offset < 0 || whence < io.SeekStart || whence > io.SeekEnd {
			return syscall.EINVAL
		}
		position, f.offset, f.lastListed = offset, offset, ""
		return nil
	})
	return position, err
}

// Truncate changes the size of the file.
func (f *File) Truncate(size int64) error {
	return f.withLock("truncate", func() error {
		if size < 0 || !f.writable() {
			return syscall.EINVAL
		} else if size > crash.MaxFileSize {
			return syscall.EFBIG
		}
		f.fs.execute(crash.Op{Kind: crash.OpTruncate, Path: crash.Name(f.name), Inode: f.id, Offset: size})
		return nil
	})
}

// Sync makes a file's data and size durable, or a directory's entries.
func (f *File) Sync() error { return f.withLock("sync", f.sync) }

func (f *File) sync() error { return f.syncRange(0, 0) }

// syncRange syncs the whole file if length is 0. As on Linux, each File that is open when a sync
// of a regular file fails reports that error once.
func (f *File) syncRange(offset, length int64) error {
	o := crash.Op{Kind: crash.OpSync, Path: crash.Name(f.name), Inode: f.id, Offset: offset, Length: length}
	if r := f.fs.recorder; r != nil && f.seenSyncErrors < f.fs.syncErrors[f.id] {
		f.seenSyncErrors, o.Failed = f.fs.syncErrors[f.id], true
		f.fs.execute(o)
		return r.injector.Errno
	}

	err := f.fs.attempt(o)
	if err != nil && !f.fs.state.IsDir(f.id) {
		f.fs.syncErrors[f.id]++
		f.seenSyncErrors++
	}
	return err
}

// Stat describes the file.
func (f *File) Stat() (info fs.FileInfo, err error) {
	err = f.withLock("stat", func() error {
		info = fileInfo{filepath.Base(f.name), f.fs.state.Inode(f.id)}
		return nil
	})
	return info, err
}

// ReadDir returns the next n entries of a directory, or all the rest if n <= 0.
func (f *File) ReadDir(n int) (entries []fs.DirEntry, err error) {
	err = f.withLock("readdir", func() error {
		if !f.fs.state.IsDir(f.id) {
			return syscall.ENOTDIR
		}
		entries = slices.DeleteFunc(f.fs.list(f.id), func(e fs.DirEntry) bool { return e.Name() <= f.lastListed })
		if n > 0 {
			entries = entries[:min(n, len(entries))]
		}
		if len(entries) > 0 {
			f.lastListed = entries[len(entries)-1].Name()
		} else if n > 0 {
			return io.EOF
		}
		return nil
	})
	return entries, err
}

// Close closes the file. It does not sync.
func (f *File) Close() error {
	return f.withLock("close", func() error {
		f.closed = true
		f.fs.locked.CompareAndDelete(f.id, f)
		return nil
	})
}

type fileInfo struct {
	name  string
	inode crash.Inode
}

func (i fileInfo) Name() string       { return i.name }
func (i fileInfo) Size() int64        { return i.inode.Size }
func (i fileInfo) Mode() fs.FileMode  { return i.inode.Mode }
func (i fileInfo) ModTime() time.Time { return time.Time{} }
func (i fileInfo) IsDir() bool        { return i.inode.Mode.IsDir() }
func (i fileInfo) Sys() any           { return nil }
