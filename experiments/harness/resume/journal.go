package resume

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"
	"sync"

	"tornpage/internal/outfile"
	"tornpage/internal/textin/linelimit"
)

// maxForeignHead is how much longer the first line of another job's journal may be.
const maxForeignHead = 1 << 20

// maxJournalLine is the limit on one result in a journal or shard file, in bytes.
const maxJournalLine = 64 << 20

// Journal is a file of results by name, one JSON line each, so that a long
// study can go on where it was stopped. Results are only taken from a journal
// of the same version of the program and the same job, which its first line
// says. The zero value keeps results in memory only.
type Journal struct {
	path   string
	f      *os.File
	mu     sync.Mutex // guards have and writes to f
	have   map[string]json.RawMessage
	merged bool // it holds the results of all shards, so nothing may be measured
}

type journalLine struct {
	Name  string          `json:"name"`
	Value json.RawMessage `json:"value"`
}

// Open opens or begins a journal for a job that identity describes. A
// journal of another one is an error, and so is a damaged line, but for a last
// one that was cut off.
func Open(path, identity string) (*Journal, error) {
	j := &Journal{path: path, have: map[string]json.RawMessage{}}
	head, err := json.Marshal(map[string]string{"name": "identity", "value": identity})
	if err != nil {
		return nil, err
	}
	whole, err := j.read(string(head))
	if err != nil {
		return nil, err
	}
	if j.f, err = os.OpenFile(path, os.O_CREATE|os.O_WRONLY, outfile.Permitted(0o644)); err != nil {
		return nil, err
	}
	if err = j.f.Truncate(whole); err == nil {
		_, err = j.f.Seek(whole, 0)
	}
	if err == nil && whole == 0 {
		_, err = j.f.Write(append(head, '\n'))
	}
	if err != nil {
		return nil, errors.Join(err, j.f.Close())
	}
	return j, nil
}

// read takes in what the file has, and gives the length of its whole lines.
func (j *Journal) read(head string) (whole int64, err error) {
	f, err := os.Open(j.path)
	if errors.Is(err, fs.ErrNotExist) {
		return 0, nil
	}
	if err != nil {
		return 0, err
	}
	defer func() { _ = f.Close() }()
	r := bufio.NewReaderSize(linelimit.NewReader(f, maxJournalLine), len(head)+maxForeignHead)
	// A file of another kind may be huge and have no line end, so look before reading a whole line.
	if start, _ := r.Peek(r.Size()); len(start) == r.Size() && !bytes.Contains(start, []byte("\n")) {
		return 0, fmt.Errorf("%s is not a file of --resume; name another file", j.path)
	}
	for n := 1; ; n++ {
		line, err := r.ReadString('\n')
		if err != nil && !errors.Is(err, io.EOF) {
			return 0, fmt.Errorf("%s: %w", j.path, err)
		} else if err != nil && (n > 1 || strings.HasPrefix(head, line)) {
			return whole, nil // what was cut off is measured again
		}
		text := strings.TrimSuffix(line, "\n")
		var l journalLine
		if n == 1 && text != head {
			return 0, fmt.Errorf("%s belongs to another program or job: it begins with %.600s, want %s; remove it, or name another file", j.path, text, head)
		} else if err := json.Unmarshal([]byte(text), &l); err != nil {
			return 0, fmt.Errorf("%s, line %d: %w; remove the line, or the file", j.path, n, err)
		}
		if n > 1 {
			j.have[l.Name] = l.Value
		}
		whole += int64(len(line))
	}
}

// Close closes the file.
func (j *Journal) Close() error {
	if j == nil || j.f == nil {
		return nil
	}
	return j.f.Close()
}

// Once gives what measure gave, which runs only if the journal does not have
// its result. j may be nil. It is safe for concurrent use.
func Once[T any](j *Journal, name string, measure func() (T, error)) (v T, err error) {
	if j != nil {
		j.mu.Lock()
		raw, ok := j.have[name]
		j.mu.Unlock()
		if ok {
			if err := json.Unmarshal(raw, &v); err != nil {
				return v, fmt.Errorf("%s: %s: %w; remove the file", j.path, name, err)
			}
			return v, nil
		} else if j.merged {
			return v, fmt.Errorf("no shard has the result of %.300q; a file was edited, or an input has changed", name)
		}
	}
	if v, err = measure(); err != nil || j == nil {
		return v, err
	}
	return v, j.Store(name, v)
}

// Store records a result. It takes the place of an earlier one with the same name.
func (j *Journal) Store(name string, result any) error {
	raw, err := json.Marshal(result)
	if err != nil {
		return err
	}
	line, err := json.Marshal(journalLine{name, raw})
	if err != nil {
		return err
	}

	j.mu.Lock()
	defer j.mu.Unlock()
	if j.have == nil {
		j.have = map[string]json.RawMessage{}
	}
	if j.have[name] = raw; j.f != nil {
		_, err = j.f.Write(append(line, '\n'))
	}
	return err
}
