package pgwal

import (
	"archive/tar"
	"bytes"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// The names of files in pg_wal and in the archives of pgBackRest, Barman and WAL-G.
var (
	// segmentName matches the timeline and the segment number, whatever an archiver adds around them.
	segmentName = regexp.MustCompile(`(?i)^(?:.*?[^0-9A-F])??([0-9A-F]{8})([0-9A-F]{8})([0-9A-F]{8})([^0-9A-F].*)?$`)
	// usualSuffix matches what follows the number in a file that can only be a segment.
	usualSuffix = regexp.MustCompile(`(?i)^(-[0-9a-f]{40}|\.(partial|gz|gzip|zst|zstd|lz4|xz|bz2|bzip2|lzma|br|snappy|lzo|zip|7z|gpg|pgp|age|enc))*$`)
	historyName = regexp.MustCompile(`(?i)^([0-9A-F]{8})\.history(\.\w+)?$`)
	// metadataName matches files that are known to hold no WAL. The last are macOS's resource forks.
	metadataName = regexp.MustCompile(`(?i)\.(backup(\.\w+)?|done|ready|summary|json|ok|error|md5|sha\d+|sig|asc)$|_delta(_part)?(\.\w+)?$|` +
		`^(xlog\.db|archive\.info|backup\.info)|^\._`)
)

func isSegmentName(base string) bool {
	return segmentName.MatchString(base) && !metadataName.MatchString(base)
}

// namesSegmentOnly reports whether a name is that of a segment, and not of some text or archive named after one.
func namesSegmentOnly(base string) bool {
	parts := segmentName.FindStringSubmatch(base)
	return parts != nil && strings.HasPrefix(base, parts[1]) && usualSuffix.MatchString(parts[4])
}

// holdsNoWAL reports whether a subdirectory is known to hold base backups or state, given its siblings.
func holdsNoWAL(name string, hasSibling func(string) bool) bool {
	switch name {
	case "archive_status", "summaries", "lost+found", "basebackups_005", "walg_data", ".wal-g":
		return true
	case "base", "errors": // Barman
		return hasSibling("wals")
	case "backup": // pgBackRest
		return hasSibling("archive")
	}
	return name != "pg_wal" && hasSibling("pg_wal") // a data directory
}

// addDirectory adds the WAL in a directory. If it has no segments of its own, it is
// an archive's upper level and the subdirectories are read.
func (r *reader) addDirectory(dir string) error {
	if first, err := r.enter(dir); !first {
		return err
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	hasSibling := func(name string) bool {
		return slices.ContainsFunc(entries, func(e os.DirEntry) bool { return e.Name() == name })
	}
	hasSegments := slices.ContainsFunc(entries, func(e os.DirEntry) bool { return !e.IsDir() && isSegmentName(e.Name()) })
	for _, e := range entries {
		name := filepath.Join(dir, e.Name())
		info, err := os.Stat(name)
		switch {
		case r.ctx.Err() != nil:
			return r.ctx.Err()
		case err != nil && (isSegmentName(e.Name()) || e.Name() == "pg_wal"):
			return err
		case err != nil, info.IsDir() && holdsNoWAL(e.Name(), hasSibling):
			continue
		case info.IsDir() && hasSegments && e.Name() != "pg_wal":
			if containsSegment(name) {
				r.unread = append(r.unread, name+string(filepath.Separator))
			}
		case info.IsDir():
			err = r.addDirectory(name)
		case info.Mode().IsRegular():
			err = r.addFile(&segment{name: name, file: info})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// enter reports whether a directory is visited for the first time. Symbolic links can form a cycle.
func (r *reader) enter(dir string) (first bool, err error) {
	if dir, err = filepath.EvalSymlinks(dir); err != nil || r.visited[dir] {
		return false, err
	}
	r.visited[dir] = true
	return true, nil
}

func containsSegment(dir string) (found bool) {
	_ = filepath.WalkDir(dir, func(_ string, e os.DirEntry, err error) error {
		if found = err == nil && isSegmentName(e.Name()); found {
			return filepath.SkipAll
		}
		return nil
	})
	return found
}

// addFile adds a file of a directory or a tar archive, by its name.
func (r *reader) addFile(s *segment) error {
	switch base := filepath.Base(s.name); {
	case metadataName.MatchString(base):
	case historyName.MatchString(base):
		r.addHistory(s)
	case segmentName.MatchString(base):
		return r.addNamed(s)
	default:
		if in, err := s.open(); err == nil {
			r.noteIfWAL(s.name, in)
		}
	}
	return nil
}

// noteIfWAL lists a file without a segment's name as unread if it may hold WAL. It closes the stream.
func (r *reader) noteIfWAL(name string, in *stream) {
	defer in.Close()
	if head, _ := in.Peek(512); looksLikeTar(head) || looksLikeWAL(head) && new(segment).parseHeader(head) == nil {
		r.unread = append(r.unread, name)
	}
}

func looksLikeTar(head []byte) bool {
	const magicOffset = 257
	return len(head) > magicOffset && bytes.HasPrefix(head[magicOffset:], []byte("ustar"))
}

func (r *reader) addTar(name string, in *stream) error {
	counted := &meteredReader{ReadCloser: in, report: func(int64) {}}
	for archive := tar.NewReader(counted); ; {
		h, err := archive.Next()
		if err == io.EOF {
			if _, err = io.Copy(io.Discard, counted); err == nil { // verifies a gzip checksum
				return nil
			}
		}
		if err != nil {
			return fmt.Errorf("%s: offset %d of the tar archive: %w", name, counted.n, err)
		}
		s, mode := &segment{name: name + "/" + strings.TrimPrefix(h.Name, "./")}, h.FileInfo().Mode()
		switch base := filepath.Base(s.name); {
		case mode.IsDir():
		case !mode.IsRegular() || h.Typeflag == tar.TypeLink:
			if isSegmentName(base) {
				r.unread = append(r.unread, s.name)
			}
		case isSegmentName(base) && h.Size > freeExpansion:
			err = fmt.Errorf("%s is larger than 1 GiB, the limit for a segment", s.name)
		case isSegmentName(base) || historyName.MatchString(base):
			if err = r.copyToSpool(s, archive, 1<<30+1); err == nil {
				err = r.addFile(s)
				in.exempt(s)
			}
		default:
			if member, err := decompress(s.name, io.NopCloser(archive)); err == nil {
				r.noteIfWAL(s.name, member)
			}
		}
		if err != nil {
			return err
		}
	}
}

// listNames joins the first few names.
func listNames(names []string) string {
	const shown = 5
	if len(names) <= shown {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:shown], ", "), len(names)-shown)
}
