package resume

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"

	"tornpage/internal/shard"
	"tornpage/internal/textin/linelimit"
)

// maxShards is the limit of a Kubernetes indexed Job.
const maxShards = 100_000

// Shard is one of Count parts of a job, numbered from 1. The zero value is the whole job.
type Shard struct{ Index, Count int }

// ParseShard reads "I/N".
func ParseShard(text string) (Shard, error) {
	index, count, ok := shard.Parse(text)
	if s := (Shard{index, count}); ok && s.valid() {
		return s, nil
	}
	return Shard{}, fmt.Errorf("expected I/N such as 1/4, with I from 1 to N and N at most %d", maxShards)
}

func (s Shard) valid() bool { return 1 <= s.Index && s.Index <= s.Count && s.Count <= maxShards }

func (s Shard) String() string {
	if s.Count == 0 {
		return ""
	}
	return fmt.Sprintf("%d/%d", s.Index, s.Count)
}

// Owns reports whether the shard gets the i-th item, from 0, of a round-robin distribution.
func (s Shard) Owns(i int) bool { return s.Count == 0 || i%s.Count == s.Index-1 }

// Range returns the shard's consecutive part of total items. It has as many as Owns gives it.
func (s Shard) Range(total uint64) (first, count uint64) {
	if s.Count == 0 {
		return 0, total
	}
	return shard.Range(s.Index, s.Count, total)
}

// ShardHeader identifies the journal of a shard.
type ShardHeader struct {
	Shard      Shard
	Args       []string // the command line, without what does not affect results
	Executable string   // a hash of the program
}

// finishedEntry is the last entry of a shard's journal.
const finishedEntry = "shard finished"

// OpenShard is Open for a shard. Call FinishShard when its work is done.
func OpenShard(path string, h ShardHeader) (*Journal, error) {
	identity, err := json.Marshal(h)
	if err != nil {
		return nil, err
	}
	return Open(path, string(identity))
}

// FinishShard records that the journal has all results of its shard.
func (j *Journal) FinishShard() error {
	_, err := Once(j, finishedEntry, func() (bool, error) { return true, nil })
	return err
}

// shardFile is a shard's journal as MergeShards reads it.
type shardFile struct {
	ShardHeader
	path    string
	results map[string]json.RawMessage
}

// parseShardFile accepts a truncated last entry, which leaves the shard unfinished.
func parseShardFile(r io.Reader) (shardFile, error) {
	buffered := bufio.NewReader(linelimit.NewReader(r, maxJournalLine))
	if first, _, err := buffered.ReadRune(); err == nil && first != '\ufeff' {
		_ = buffered.UnreadRune() // cannot fail after ReadRune
	}
	f, decoder := shardFile{results: map[string]json.RawMessage{}}, json.NewDecoder(buffered)
	var head struct{ Value string }
	if decoder.Decode(&head) != nil || json.Unmarshal([]byte(head.Value), &f.ShardHeader) != nil || !f.Shard.valid() || len(f.Args) == 0 {
		return f, errors.New("not a file written by --shard I/N --resume FILE")
	}
	for n := 2; ; n++ {
		var line journalLine
		if err := decoder.Decode(&line); errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
			return f, nil
		} else if err != nil {
			return f, fmt.Errorf("line %d is damaged (%w); delete the file and run shard %v again", n, err, f.Shard)
		}
		f.results[line.Name] = line.Value
	}
}

func readShardFile(path string) (shardFile, error) {
	file, err := os.Open(path)
	if err != nil {
		return shardFile{}, err
	}
	defer func() { _ = file.Close() }()
	f, err := parseShardFile(file)
	if f.path = path; err != nil {
		return f, fmt.Errorf("%s: %w", path, err)
	}
	return f, nil
}

func (f shardFile) job() string {
	return fmt.Sprintf("%q in %d shards by executable %q", strings.Join(f.Args, " "), f.Shard.Count, f.Executable)
}

// MergeShards combines the journals of all shards of one job. With the result, Once
// fails instead of measuring. The error names every missing, duplicated, mismatched
// or unfinished shard. The files are not changed.
func MergeShards(paths ...string) (*Journal, ShardHeader, error) {
	var files []shardFile
	var problems []error
	votes := map[string]int{}
	for _, path := range paths {
		f, err := readShardFile(path)
		if problems = append(problems, err); err == nil {
			files = append(files, f)
			votes[f.job()]++
		}
	}
	if len(files) == 0 {
		return nil, ShardHeader{}, errors.Join(append(problems, errors.New("no shard to merge"))...)
	}
	majority := slices.MaxFunc(files, func(a, b shardFile) int { return votes[a.job()] - votes[b.job()] })
	merged := &Journal{path: "merged shards", have: map[string]json.RawMessage{}, merged: true}
	pathOf := make([]string, majority.Shard.Count)
	for _, f := range files {
		switch i := f.Shard.Index - 1; {
		case f.job() != majority.job():
			problems = append(problems, fmt.Errorf("mismatched shard %v: %s is from %s, but %s is from %s", f.Shard, f.path, f.job(), majority.path, majority.job()))
		case pathOf[i] != "":
			problems = append(problems, fmt.Errorf("duplicated shard %v: %s and %s", f.Shard, pathOf[i], f.path))
		default:
			pathOf[i] = f.path
			problems = append(problems, merged.addShard(f))
		}
	}
	return merged, majority.ShardHeader, errors.Join(append(problems, missingShards(pathOf))...)
}

func (j *Journal) addShard(f shardFile) error {
	if f.results[finishedEntry] == nil {
		return fmt.Errorf("unfinished shard %v: %s; run it again to continue", f.Shard, f.path)
	}
	for _, name := range slices.Sorted(maps.Keys(f.results)) {
		if other, ok := j.have[name]; ok && !bytes.Equal(other, f.results[name]) {
			return fmt.Errorf("mismatched shard %v: %s disagrees with another shard on %.300q", f.Shard, f.path, name)
		}
		j.have[name] = f.results[name]
	}
	return nil
}

func missingShards(pathOf []string) error {
	const named = 50
	var missing []string
	for i, path := range pathOf {
		if path == "" {
			missing = append(missing, Shard{i + 1, len(pathOf)}.String())
		}
	}
	if len(missing) == 0 {
		return nil
	} else if len(missing) > named {
		missing = append(missing[:named], fmt.Sprintf("and %d more", len(missing)-named))
	}
	return fmt.Errorf("missing shard %s", strings.Join(missing, ", "))
}
