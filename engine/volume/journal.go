package volume

import (
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"

	"tornpage/engine/host"
)

// journal is the log on disk: entries in files of ascending numbers, each file
// written once from its start. The state file says with which one to begin, and
// what the files of the volume were before.
type journal struct {
	disk   host.Disk
	file   host.File
	number uint64
	size   int64
	next   host.File // already made, so that a change of files costs a writer nothing
}

const journalPrefix = "journal-"

func journalName(n uint64) string { return journalPrefix + strconv.FormatUint(n, 10) }

// readAll reads a whole file.
func readAll(d host.Disk, name string, class host.FileClass) ([]byte, error) {
	f, err := d.Open(name, class, false)
	if err != nil {
		return nil, err
	}
	b, err := readFile(f, name)
	if err != nil {
		return nil, err
	}
	return b, f.Close()
}

func readFile(f host.File, name string) ([]byte, error) {
	size, err := f.Size()
	if err != nil {
		return nil, err
	}
	b := make([]byte, size)
	if n, err := f.ReadAt(b, 0); int64(n) < size {
		return nil, fmt.Errorf("read %s: %d bytes of %d: %w", name, n, size, err)
	} else if err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	return b, nil
}

// begin makes the files of a journal with these first entries: durable, but for
// its name.
func (j *journal) begin(number uint64, entries []byte) (err error) {
	if j.file, err = j.disk.Open(journalName(number), host.ClassWAL, true); err != nil {
		return err
	}
	j.number, j.size = number, 0
	if err := j.file.Truncate(0); err != nil {
		return err
	}
	if len(entries) > 0 {
		if err := j.write(entries); err != nil {
			return err
		}
	}
	return j.prepare()
}

// prepare makes the next file.
func (j *journal) prepare() (err error) {
	j.next, err = j.disk.Open(journalName(j.number+1), host.ClassWAL, true)
	return err
}

// write appends entries and makes them durable.
func (j *journal) write(b []byte) error {
	if _, err := j.file.WriteAt(b, j.size); err != nil {
		return fmt.Errorf("write %s: %w", journalName(j.number), err)
	}
	if err := j.file.Sync(); err != nil {
		return fmt.Errorf("sync %s: %w", journalName(j.number), err)
	}
	j.size += int64(len(b))
	return nil
}

// change goes on in the next file.
func (j *journal) change() error {
	err := j.file.Close()
	j.file, j.next = j.next, nil
	j.number++
	j.size = 0
	return err
}

// journalNumbers returns the numbers of the journal files among names, in no order.
func journalNumbers(names []string) (all []uint64) {
	for _, name := range names {
		digits, ok := strings.CutPrefix(name, journalPrefix)
		if n, err := strconv.ParseUint(digits, 10, 64); ok && err == nil {
			all = append(all, n)
		}
	}
	return all
}

// removeBelow removes the files that no recovery needs.
func (j *journal) removeBelow(first uint64) error {
	names, err := j.disk.List()
	for _, n := range journalNumbers(names) {
		if n < first && err == nil {
			err = j.disk.Remove(journalName(n))
		}
	}
	return err
}
