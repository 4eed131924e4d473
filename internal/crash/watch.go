package crash

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
)

// WatchedFile lets a control see whether a check repairs a damaged file. The code that runs the check calls
// Observe after a pass.
type WatchedFile struct {
	Path   Name
	Digest Digest // of the file as the check has left it
}

// Digest identifies the content of a file.
type Digest string

const (
	unknownDigest Digest = "" // it is unreadable, or no regular file
	missingDigest Digest = "missing"
)

// Observe sets the digest from the directory in which a check has run. It does nothing if w is nil.
func (w *WatchedFile) Observe(dir fs.FS) {
	if w == nil {
		return
	}

	info, err := fs.Stat(dir, string(w.Path))
	if errors.Is(err, fs.ErrNotExist) {
		w.Digest = missingDigest
	}
	if err != nil || !info.Mode().IsRegular() {
		return
	}

	file, err := dir.Open(string(w.Path))
	if err != nil {
		return
	}
	defer file.Close()

	hash := sha256.New()
	if _, err := io.Copy(hash, file); err == nil {
		w.Digest = Digest(fmt.Sprintf("%x", hash.Sum(nil)))
	}
}

func digestOfEntry(s *State, e Entry) Digest {
	id := s.Lookup(e)
	if id == 0 {
		return missingDigest
	}

	hash, buffer := sha256.New(), make([]byte, chunkSize)
	for offset := int64(0); offset < s.Inode(id).Size; offset += chunkSize {
		hash.Write(buffer[:s.Read(id, offset, buffer)])
	}
	return Digest(fmt.Sprintf("%x", hash.Sum(nil)))
}
