//go:build linux && (amd64 || arm64)

package plaingo_test

import (
	"context"
	"encoding/hex"
	"os"
	"strings"
	"sync"
	"testing"

	"tornpage/experiments/simtest/plaingo"
)

// journal keeps its records in one synced file. Before it reads that, it calls its recovery.
type journal struct {
	sync.Mutex
	isEncoded bool
	recovery  func()
}

func (j *journal) append(record string) error {
	j.Lock()
	defer j.Unlock()
	if j.isEncoded {
		record = hex.EncodeToString([]byte(record))
	}

	f, _ := os.OpenFile("journal", os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	defer f.Close()
	f.WriteString(record + "\n")
	syncPath(".")
	return f.Sync()
}

func (j *journal) read() (records []string) {
	j.Lock()
	defer j.Unlock()
	text, _ := os.ReadFile("journal")
	for record := range strings.FieldsSeq(string(text)) {
		if decoded, _ := hex.DecodeString(record); j.isEncoded {
			record = string(decoded)
		}
		records = append(records, record)
	}
	return records
}

func (j *journal) asStore() plaingo.Scenario {
	return plaingo.Scenario{
		Open: func() error { j.recovery(); return nil },
		Put:  func(_ context.Context, key, value string) error { return j.append(key + "=" + value) },
		Get: func(_ context.Context, key string) (latest string, _ error) {
			for _, record := range j.read() {
				if value, ok := strings.CutPrefix(record, key+"="); ok {
					latest = value
				}
			}
			return latest, nil
		},
	}
}

func (j *journal) asLog() plaingo.Scenario {
	return plaingo.Scenario{
		Open: func() error { j.recovery(); return nil },
		Contracts: []plaingo.Contract{plaingo.Log{
			Append: func(_ context.Context, entry string) error { return j.append(entry) },
			Read:   func(context.Context) ([]string, error) { return j.read(), nil },
		}},
	}
}

func truncateJournal() { os.Truncate("journal", 0) }

func removeJournal() { os.Remove("journal") }

func zeroJournal() {
	if text, err := os.ReadFile("journal"); err == nil {
		f, _ := os.OpenFile("journal", os.O_WRONLY, 0)
		f.WriteString(strings.Repeat("\n", len(text)))
	}
}

// compactJournal is correct.
func compactJournal() {
	text, _ := os.ReadFile("journal")
	putBy("write tmp", "sync tmp", "rename journal", "sync .")("", string(text))
}

// encodeWithinJournal appends an encoded copy of the records, and then blanks them.
func encodeWithinJournal() {
	if text, err := os.ReadFile("journal"); err == nil {
		f, _ := os.OpenFile("journal", os.O_WRONLY, 0)
		f.WriteAt([]byte(hex.EncodeToString(text)+"\n"), int64(len(text)))
		f.Sync()
		f.WriteAt([]byte(strings.Repeat("\n", len(text))), 0)
	}
}

func TestReportNamesTheCallThatDestroyedAWrite(t *testing.T) {
	const plan = "ops=6 keys=8 writes=100 think=20ms"
	for _, c := range []struct {
		name         string
		scenario     plaingo.Scenario
		change, call string
	}{
		{"truncation", (&journal{recovery: truncateJournal}).asStore(), "truncation of", "truncateJournal"},
		{"overwrite", (&journal{recovery: zeroJournal}).asStore(), "write to", "zeroJournal"},
		{"encoded", (&journal{recovery: removeJournal, isEncoded: true}).asStore(), "removal of", "removeJournal"},
		{"compacted first", (&journal{recovery: func() { compactJournal(); truncateJournal() }}).asStore(), "truncation of", "truncateJournal"},
		{"log", (&journal{recovery: removeJournal}).asLog(), "removal of", "removeJournal"},
	} {
		t.Run(c.name, func(t *testing.T) {
			replay(t, c.scenario, plan, `destroyed: the `+c.change+` /data/journal on library erased what op \d+ had stored, at event \d+, during recovery\n +in \S+`+c.call)
		})
	}
}

// Each recovery saves the records correctly in another file. The mistake is that Get does not read that file.
func TestCompactionIsNotBlamed(t *testing.T) {
	const header = "journal\n"
	compactThen := func(discard func()) func() {
		return func() {
			if text, err := os.ReadFile("journal"); err == nil {
				putBy("write tmp", "sync tmp", "rename table", "sync .")("", hex.EncodeToString(text))
				discard()
			} else {
				putBy("write journal", "sync journal", "sync .")("", header)
			}
		}
	}

	for _, c := range []struct {
		name    string
		journal *journal
	}{
		{"encoded", &journal{recovery: compactThen(removeJournal), isEncoded: true}},
		{"only the copy is encoded", &journal{recovery: compactThen(removeJournal)}},
		{"within one file", &journal{recovery: encodeWithinJournal}},
		{"header remains", &journal{recovery: compactThen(func() { os.Truncate("journal", int64(len(header))) })}},
	} {
		t.Run(c.name, func(t *testing.T) {
			output := replayOutput(t, c.journal.asStore(), "ops=6 keys=8 writes=100 think=20ms")
			if !strings.Contains(output, "durable broken") || strings.Contains(output, "destroyed:") {
				t.Errorf("want a lost write, and no call blamed for it, in\n%s", output)
			}
		})
	}
}

// A recovery that rebuilds an index is no compaction, if it keeps the oldest record of the journal.
func TestTruncatedTailIsBlamedBesideAnIndex(t *testing.T) {
	j := &journal{isEncoded: true, recovery: func() {
		text, err := os.ReadFile("journal")
		if err != nil {
			putBy("write journal", "sync journal", "sync .")("", "\n")
			return
		}
		os.WriteFile("index", []byte("rebuilt"), 0o600)
		os.Truncate("journal", int64(strings.Index(string(text[1:]), "\n")+2))
	}}
	replay(t, j.asStore(), "ops=6 keys=8 writes=100 think=20ms", "destroyed: the truncation of /data/journal")
}

// The power failure undoes a rename. That the recovery then removes the temporary file is no mistake.
func TestCleanupOfALostWriteIsNotBlamed(t *testing.T) {
	s := filePerKey(putBy("write tmp", "sync tmp", "sync .", "rename KEY"))
	s.Open = func() error { os.Remove("tmp"); return nil }
	output := replayOutput(t, s, "ops=6 keys=8 writes=100 think=20ms\nconfig fs.unsynced=lost")
	if !strings.Contains(output, "missing sync") || strings.Contains(output, "destroyed:") {
		t.Errorf("want only the missing sync in\n%s", output)
	}
}
