package objects

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"tornpage/engine/host"
)

// isLong reports whether a key is too long for a file name. Such a file is named
// NUMBER=DIGEST and ends with the key, which the digest also protects.
func isLong(key string) bool {
	const room = host.MaxFileName - len(temporary) - digits - 1
	return 3*len(key) > room && len(escape(key)) > room
}

func digestOf(key string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(key))) }

func digestName(number uint64, digest string) string {
	return fmt.Sprintf("%0*x=%s", digits, number, digest)
}

func parseDigestName(name string) (number uint64, digest string, ok bool) {
	head, digest, _ := strings.Cut(name, "=")
	number, err := strconv.ParseUint(head, 16, 64)
	return number, digest, err == nil && len(digest) == 2*sha256.Size && digestName(number, digest) == name
}

func appendLongKey(file []byte, key string) []byte {
	if !isLong(key) {
		return file
	}
	return le.AppendUint16(append(file, key...), uint16(len(key)))
}

// readLongKey reads the key at the end of a file and verifies it against digest.
func readLongKey(f host.File, digest string) (string, error) {
	size, err := f.Size()
	if err != nil {
		return "", err
	}
	tail := make([]byte, min(size, MaxKey+2))
	if n, err := f.ReadAt(tail, size-int64(len(tail))); n < len(tail) {
		return "", err
	}
	if end := len(tail) - 2; end >= 0 {
		if key := string(tail[max(0, end-int(le.Uint16(tail[end:]))):end]); digestOf(key) == digest {
			return key, nil
		}
	}
	return "", ErrDamaged
}

// resolve indexes the object of a long key that was known only by its digest.
// Every request does this first, so a damaged key never reads as ErrNotFound.
func (s *server) resolve(key string) {
	if len(s.unresolved) == 0 {
		return
	}
	if i, found := s.unresolved.find(digestOf(key)); found {
		s.all.put(key, s.unresolved[i].number)
		s.unresolved = slices.Delete(s.unresolved, i, i+1)
	}
}

// resolveAll reads the long keys that are still unknown. Until it succeeds, a
// listing would be incomplete.
func (s *server) resolveAll() (failed error) {
	for _, e := range slices.Backward(slices.Clone(s.unresolved)) {
		name := digestName(e.number, e.key)
		f, err := s.disk.Open(name, host.ClassData, false)
		if err == nil {
			var key string
			if key, err = readLongKey(f, e.key); err == nil {
				s.resolve(key)
			}
			err = errors.Join(err, f.Close())
		}
		if _, unknown := s.unresolved.find(e.key); unknown {
			failed = fmt.Errorf("read the key in file %s: %w", name, err)
		}
	}
	return failed
}
