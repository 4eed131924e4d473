package crash

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/text/encoding/unicode"
)

// Each file in testdata was saved by the release that its folder names, with a list of its image.
func TestReleasedRecordings(t *testing.T) {
	files, err := filepath.Glob("testdata/*/*.jsonl")
	require.NoError(t, err)
	require.NotEmpty(t, files)
	for _, file := range files {
		data, err := os.ReadFile(file)
		require.NoError(t, err)
		label, img, err := Decode(bytes.NewReader(data))
		require.NoError(t, err)
		require.Equal(t, "TestReleased", label.Test)
		dir, got := t.TempDir(), ""
		require.NoError(t, Export(img.State, dir, true))
		require.NoError(t, fs.WalkDir(os.DirFS(dir), ".", func(name string, e fs.DirEntry, err error) error {
			if content, _ := os.ReadFile(filepath.Join(dir, name)); !e.IsDir() {
				got += fmt.Sprintf("%s %d %.4x", name, len(content), sha256.Sum256(content))
				if modTime := img.State.Inode(inodeOf(img.State, name)).ModTime; modTime != 0 {
					got += fmt.Sprint(" at ", modTime/1e9)
				}
				got += "\n"
			}
			return err
		}))
		want, err := os.ReadFile(strings.TrimSuffix(file, "jsonl") + "files")
		require.NoError(t, err)
		require.Equal(t, string(want), got, file)
	}
}

// everyOperation returns a recording with each kind of operation.
func everyOperation() *Recording {
	b := NewBuilder()
	dir := b.Add(Op{Kind: OpCreate, To: Entry{Root, "d"}, Attributes: Attributes{Mode: fs.ModeDir | 0o500}})
	b.EndSetup()
	file := b.Add(Op{Kind: OpCreate, Path: "\xff", Attributes: Attributes{Mode: 0o644}})
	link := b.Add(Op{Kind: OpCreate, To: Entry{Root, "out"}, Attributes: Attributes{Mode: fs.ModeSymlink, Target: "../outside"}})
	for _, o := range []Op{
		{Kind: OpWrite, Inode: file, Offset: 500, Data: []byte("data that crosses a sector")},
		{Kind: OpLink, Inode: file, To: Entry{dir, "\xff"}},
		{Kind: OpLink, Inode: file, To: Entry{Root, "c\u00a0é"}},
		{Kind: OpSync, Inode: file, Offset: 512, Length: 1, Overlap: 1},
		{Kind: OpSync, Inode: file, Failed: true},
		{Kind: OpTruncate, Inode: file, Offset: 510},
		{Kind: OpChmod, Inode: file, Attributes: Attributes{Mode: 0o400}},
		{Kind: OpRename, Inode: link, From: Entry{Root, "out"}, To: Entry{Root, "d"}, Exchanged: dir},
		{Kind: OpRemove, Inode: file, From: Entry{Root, "c\u00a0é"}},
		{Kind: OpAck, Data: []byte("\xff")},
	} {
		b.Add(o)
	}
	return b.Recording
}

func encode(t testing.TB, img Image) []byte {
	var text bytes.Buffer
	require.NoError(t, Encode(&text, Label{Test: "Test"}, img))
	return text.Bytes()
}

// FuzzDecode also exports each image next to a directory that must stay empty.
func FuzzDecode(f *testing.F) {
	r := everyOperation()
	for _, model := range Models {
		d := newDevice(r, model, len(r.Ops))
		data := encode(f, d.image(d.lose(func(e *effect) bool { return e.storesData() })).detach())
		_, decoded, err := Decode(bytes.NewReader(data))
		require.NoError(f, err)
		require.Equal(f, r.Ops, decoded.Recording.Ops)
		f.Add(data)
	}
	var compressed bytes.Buffer
	require.NoError(f, EncodeCompressed(&compressed, Label{}, r.Final()))
	f.Add(compressed.Bytes())
	f.Fuzz(func(t *testing.T, data []byte) {
		_, img, err := Decode(bytes.NewReader(data))
		if err != nil {
			return
		}
		_, again, err := Decode(bytes.NewReader(encode(t, img)))
		require.NoError(t, err)
		require.Equal(t, img.key(), again.key())
		require.Equal(t, img.Explain(), again.Explain())

		parent := t.TempDir()
		defer RemoveAll(parent)
		require.NoError(t, os.Mkdir(filepath.Join(parent, "outside"), 0o755))
		_ = Export(img.State, filepath.Join(parent, "image"), false) // a name may be too long
		siblings, _ := os.ReadDir(parent)
		outside, _ := os.ReadDir(filepath.Join(parent, "outside"))
		require.Len(t, siblings, 2)
		require.Empty(t, outside)
	})
}

func TestDecodeRefusesNamesOutsideTheImage(t *testing.T) {
	const header = `{"format":"tornpage crashtest 2","model":"kill","point":2}` + "\n"
	link := fmt.Sprintf(`{"op":"create","inode":2,"to":{"dir":1,"name":"out"},"mode":%d,"target":".."}`+"\n", fs.ModeSymlink)
	for _, op := range []string{
		`{"op":"create","inode":3,"to":{"dir":1,"name":".."}}`,
		`{"op":"create","inode":3,"to":{"dir":1,"name":"out/x"}}`,
		`{"op":"create","inode":3,"to":{"dir":1,"name":"\u00002e2e2f78"}}`,
		`{"op":"create","inode":3,"to":{"dir":2,"name":"x"}}`,
		`{"op":"write","inode":2,"data":"eA=="}`,
		fmt.Sprintf(`{"op":"create","inode":3,"to":{"dir":1,"name":"x"},"mode":%d}`, fs.ModeDevice),
	} {
		_, _, err := Decode(strings.NewReader(header + link + op))
		require.ErrorContains(t, err, "line 3: operation", op)
	}
}

func TestDecodeAcceptsEditedText(t *testing.T) {
	img := everyOperation().Final()
	text := string(encode(t, img))
	utf16, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(text)
	require.NoError(t, err)
	for _, edited := range []string{"\ufeff" + text, "\n" + strings.ReplaceAll(text, "\n", "\r\n"), utf16} {
		_, decoded, err := Decode(strings.NewReader(edited))
		require.NoError(t, err)
		require.Equal(t, img.key(), decoded.key())
	}
}

type endless byte

func (e endless) Read(b []byte) (int, error) {
	return copy(b, bytes.Repeat([]byte{byte(e)}, len(b))), nil
}

func TestDecodeRefusesEndlessInput(t *testing.T) {
	const header = `{"format":"tornpage crashtest 3","model":"kill","point":1}` + "\n"
	for want, input := range map[string]io.Reader{
		"line 1: want a header":       endless(0),
		"line 2: invalid character":   io.MultiReader(strings.NewReader(header+"{    "), endless(0)),
		"line 2: want a header":       io.MultiReader(strings.NewReader("\n"), endless('x')),
		"line 2: the line has a byte": strings.NewReader(header + "{\"op\":\"ack\",\"path\":\"\xe9\"}"),
		"line 2: the line is longer":  io.MultiReader(strings.NewReader(header), endless('x')),
		"line 2: the file has more":   strings.NewReader(header + `{"op":"ack","size":2000000000}`),
		"line 3: want the remaining ": strings.NewReader(header + `{"op":"ack","size":1}` + "\n" + `{"data":"eHg="}`),
	} {
		_, _, err := Decode(input)
		require.ErrorContains(t, err, want)
	}
}

func TestDecodeAllocatesALargeWriteOnce(t *testing.T) {
	const size = 16<<20 + 1
	b := NewBuilder()
	addFile(b, "f", bytes.Repeat([]byte("x"), size))
	b.EndSetup()
	saved := encode(t, b.Final())
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	_, img, err := Decode(bytes.NewReader(saved))
	runtime.ReadMemStats(&after)
	require.NoError(t, err)
	require.Equal(t, b.Final().key(), img.key())
	require.Less(t, after.TotalAlloc-before.TotalAlloc, uint64(size*3/2))
}

func TestHugeValuesAreRefused(t *testing.T) {
	const header = `{"format":"tornpage crashtest 2","model":"kill","point":1,"message":%q}` + "\n"
	huge := strings.Repeat("x", maxTextBytes+1)
	for _, text := range []string{fmt.Sprintf(header, huge), fmt.Sprintf(header+`{"op":"ack","site":%q}`, "", huge)} {
		_, _, err := Decode(strings.NewReader(text))
		require.ErrorContains(t, err, "longer than 1 MiB")
	}
}

func TestDecodeRefusesOversizedFiles(t *testing.T) {
	header := func(point int) string {
		return fmt.Sprintf(`{"format":%q,"model":"posix","point":%d}`+"\n", savedFormat, point)
	}
	for text, want := range map[string]string{
		header(1) + strings.Repeat(strings.Repeat(" ", 1023)+"\n", 17<<10): "text that describes no operation",
		header(1 << 30): "more than 4 million operations",
		header(1) + `{"op":"ack","size":1000000}` + "\n" + `{"data":""}`: "want the remaining 1000000 bytes",
	} {
		_, _, err := Decode(strings.NewReader(text))
		require.ErrorContains(t, err, want)
	}
}

func TestDecodeAsksForMemory(t *testing.T) {
	text := fmt.Sprintf(`{"format":%q,"model":"posix","point":1}`+"\n"+`{"op":"ack","size":1000000000}`, savedFormat)
	_, _, err := DecodeWithin(strings.NewReader(text), func(need int64) error {
		if need > 1<<20 {
			return errors.New("needs too much")
		}
		return nil
	})
	require.EqualError(t, err, "line 2: the image needs too much")
}
