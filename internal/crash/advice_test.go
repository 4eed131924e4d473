package crash

import (
	"bytes"
	"io/fs"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

// recordOutline records steps such as "write d/f; sync d/f". The initial files are "config", "log" and the
// directory "d". A write appends one byte. It skips a step that would fail.
func recordOutline(script string) *Recording { return buildOutline(script).Recording }

func buildOutline(script string) *Builder {
	b := NewBuilder()
	addFile(b, "config", []byte("o"))
	addFile(b, "log", nil)
	dir := b.Add(Op{Kind: OpCreate, Path: "d", To: Entry{Root, "d"}, Attributes: Attributes{Mode: fs.ModeDir | 0o755}})
	b.EndSetup()

	entry := func(path string) Entry {
		if name, isInside := strings.CutPrefix(path, "d/"); isInside {
			return Entry{dir, Name(name)}
		}
		return Entry{Root, Name(path)}
	}

	for step := range strings.SplitSeq(script, "; ") {
		words := append(strings.Fields(step), "", "")
		o := Op{Kind: OpSync, Path: Name(words[1]), Inode: b.State.Lookup(entry(words[1]))}
		if words[1] == "." {
			o.Inode = Root
		}

		switch {
		case words[0] == "ack":
			o = Op{Kind: OpAck, Data: []byte("ok")}
		case words[0] == "syncfs":
			o.Path = "all files"
		case words[0] == "create" && o.Inode == 0:
			addFileAt(b, o.Path, entry(words[1]))
			continue
		case words[0] == "create" || o.Inode == 0:
			continue
		case words[0] == "write":
			o.Kind, o.Offset, o.Data = OpWrite, b.State.Inode(o.Inode).Size, []byte("n")
		case words[0] == "chmod":
			o.Kind, o.Mode = OpChmod, 0o600
		case words[0] == "remove":
			o.Kind, o.From = OpRemove, entry(words[1])
		case words[0] == "rename" && words[1] == words[2]:
			continue
		case words[0] == "rename":
			o.Kind, o.From, o.To, o.Path = OpRename, entry(words[1]), entry(words[2]), Name(words[1]+" to "+words[2])
		case words[0] == "fdatasync":
			o.DataOnly = true
		case words[0] == "msync":
			o.Offset, o.Length, o.DataOnly = 4096, 4096, true
		case words[0] == "writeback":
			o.Kind, o.Starts, o.Waits = OpWriteback, true, true
		default:
			o.Overlap, _ = strconv.Atoi(words[2])
		}
		b.Add(o)
	}
	return b
}

func addFileAt(b *Builder, path Name, entry Entry) {
	b.Add(Op{Kind: OpCreate, Path: path, To: entry, Attributes: Attributes{Mode: 0o644}})
}

// checkOutline requires a whole "config", and one byte of "log" for each acknowledgement unless "config" is new.
func checkOutline(img Image) error {
	config, log := content(img.State, "config"), content(img.State, "log")
	mode := img.State.Inode(img.State.Lookup(Entry{Root, "config"})).Mode
	switch {
	case len(config) == 0 || bytes.IndexByte(config, 0) >= 0:
		return fs.ErrInvalid
	case config[0] == 'o' && mode != 0o600 && bytes.Count(log, []byte("n")) < len(img.Acked):
		return fs.ErrNotExist
	}
	return nil
}

func TestAdviceNamesTheMisplacedCall(t *testing.T) {
	for script, want := range map[string]string{
		"create tmp; write tmp; rename tmp config": "fsync tmp before the rename of tmp to config",
		"write log; sync log; ack; write log; ack": `fsync log before the acknowledgement "ok"`,

		"create tmp; sync tmp; write tmp; rename tmp config": "the sync of tmp (operation 2) comes before the write of 1 byte at offset 0 of tmp; " +
			"flush any buffered data before that sync, or else move it to just before the rename of tmp to config",
		"create tmp; write tmp; sync tmp; write tmp; rename tmp config": "before that sync, or else fsync tmp again before the rename",
		"sync log; write log; ack; sync log; write log; ack":            "the sync of log (operation 1) comes before the write",
		"create tmp; write tmp; sync tmp; sync .; rename tmp config; ack": "the sync of . (operation 4) comes before the rename of tmp to config; " +
			"fsync the top directory again before the acknowledgement",

		"write log; ack; sync log; write log; ack; sync log":            "the sync of log (operation 3) comes too late; move it before the ack",
		"create tmp; write tmp; rename tmp config; sync config; sync .": "the sync of config (operation 4) comes too late; move it before the rename",
		"create tmp; write tmp; rename tmp config; sync config":         "comes too late; keep it, and also fsync tmp before the rename",
		"write log; ack; syncfs":                                        "the sync of all files (operation 3) comes too late; keep it, and also fsync log",
		"write log; ack; sync log; write log; ack":                      "keep it, and also fsync log",
		"write log; ack; sync log 1":                                    "the sync of log (operation 3) returns too late; wait for it before the ack",

		"write log; sync log 1; ack":          "the sync of log (operation 2) began before the write",
		"write log; writeback log; ack":       "the writeback of log (operation 2) does not flush the disk's cache; fsync log before",
		"write log; msync log; ack":           "(operation 2) does not cover the write",
		"chmod config; fdatasync config; ack": "(operation 2) persists data, but no mode, time or attribute; use fsync there",

		"ack; write log; sync log":                              "the acknowledgement comes too early",
		"sync log; ack; ack; write log":                         "(operation 4) comes too late; flush any buffered data before the sync of log",
		"create tmp; sync tmp; rename tmp config; write config": "(operation 4) comes too late; flush any buffered data before the sync of tmp (operation 2)",
		"create tmp; rename tmp config; write config":           "and move the rename of tmp to config after the file's last write",
	} {
		failure, _ := recordOutline(script).First(POSIX, 100, 1, checkOutline)
		require.NotNil(t, failure, script)
		require.Contains(t, failure.Fix, want, script)
		require.Equal(t, strings.HasPrefix(want, "fsync"), strings.HasPrefix(failure.Fix, "fsync"), script)

		// The saved recording ends at the crash, and so can lack the misplaced call.
		var saved bytes.Buffer
		require.NoError(t, Encode(&saved, Label{}, failure.Image))
		_, img, err := Decode(&saved)
		require.NoError(t, err)
		failure.Confirmation = nil
		require.Equal(t, failure.Explanation.String(), img.Explain().String(), script)
	}
}

// Whichever image of a script a check rejects, the advice is never a sync that is already in its place.
func TestAdviceNeverRepeatsASync(t *testing.T) {
	files := rapid.SampledFrom([]string{"config", "log", "tmp", "d/f"})
	steps := rapid.Custom(func(t *rapid.T) string {
		verb := rapid.SampledFrom([]string{"create", "write", "rename", "rename", "remove", "chmod", "sync", "sync .", "sync d", "ack"}).Draw(t, "verb")
		return verb + " " + files.Draw(t, "file") + " " + files.Draw(t, "other")
	})

	rapid.Check(t, func(t *rapid.T) {
		r := recordOutline(strings.Join(rapid.SliceOfN(steps, 4, 9).Draw(t, "steps"), "; "))
		for img := range r.sample(POSIX, 20, 1, imageSet{}) {
			reducer := newReducer(t.Context(), r, img.Crash, fs.ErrInvalid, func(other Image) error {
				if other.key() == img.key() {
					return fs.ErrInvalid
				}
				return nil
			})
			reducer.reduceQuickly()

			if d := reducer.diagnose(); d.target != noSync {
				id := d.target.of(&r.Ops[d.culprit])
				isSynced := slices.ContainsFunc(r.Ops[d.culprit:d.decisive], func(o Op) bool { return o.syncs(id) })
				require.False(t, isSynced, "%v", reducer.explain())
			}
		}
	})
}

func TestPrintable(t *testing.T) {
	for text, want := range map[string]string{
		"<" + strings.Repeat("\x00", 300) + ">": "<[300 NUL bytes]>",
		"a\x00\x00b":                            `a\0\0b`,
		"\x1b[31mred\x1b[0m\x1b[2J\xff\u0085":   `red\x1b[2J\xff\u0085`,
		"é\t\ufffd\r\n":                         "é\t\ufffd\n",
	} {
		require.Equal(t, want, Printable(text))
	}
}
