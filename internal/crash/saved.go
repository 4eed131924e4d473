package crash

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"

	"tornpage/internal/textin"
)

// Format 1 was written before the Ext4 model let a size persist without its data. It
// numbers the effects of a write differently.
const (
	savedFormat1 = "tornpage crashtest 1"
	savedFormat  = "tornpage crashtest 2"
)

// maxSavedBytes bounds the text of a saved image. The largest directory and recording
// fit, in base64.
const maxSavedBytes = 4 << 30

// Label says where a saved image came from. Nothing in it is ever executed.
type Label struct {
	Test    string `json:"test"`             // the name of a Go test
	Check   string `json:"check,omitzero"`   // the command that failed
	Message string `json:"message,omitzero"` // how it failed
}

// savedHeader is the first line of a saved image. One JSON line follows for each
// operation before the crash.
type savedHeader struct {
	Format string `json:"format"`
	Label
	SetupOps   int    `json:"setup"`
	SectorSize int64  `json:"sector_size,omitzero"`
	Context    string `json:"context,omitzero"`
	Crash
}

// Encode writes an image with all that is needed to build it again, as JSON lines.
func Encode(w io.Writer, label Label, img Image) error {
	var line bytes.Buffer
	encoder := json.NewEncoder(&line)
	encoder.SetEscapeHTML(false)
	flush := func(err error) error {
		if err == nil {
			_, err = w.Write(escapeNonASCII(line.Bytes()))
		}
		line.Reset()
		return err
	}
	r := img.Recording
	err := flush(encoder.Encode(savedHeader{savedFormat, label, r.SetupOps, r.SectorSize, r.Context, img.Crash}))
	for i := 0; i < img.Point && err == nil; i++ {
		err = flush(encoder.Encode(&r.Ops[i]))
	}
	return err
}

// EncodeCompressed is Encode with gzip, for images that include a real directory.
func EncodeCompressed(w io.Writer, label Label, img Image) error {
	z, _ := gzip.NewWriterLevel(w, gzip.BestSpeed) // the level is valid
	return errors.Join(Encode(z, label, img), z.Close())
}

// escapeNonASCII keeps file names intact through editors and textin.Decode.
func escapeNonASCII(line []byte) (ascii []byte) {
	if !slices.ContainsFunc(line, func(b byte) bool { return b >= 0x7f }) {
		return line
	}
	for _, r := range string(line) {
		if r >= 0x7f && r <= 0xffff {
			ascii = fmt.Appendf(ascii, `\u%04x`, r)
		} else {
			ascii = append(ascii, string(r)...)
		}
	}
	return ascii
}

// Decode reads what Encode or EncodeCompressed wrote. It accepts only operations that
// a workload could have made, so no name in the image leads out of its directory.
func Decode(data []byte) (label Label, img Image, err error) {
	text, err := openSaved(data)
	if err != nil {
		return label, img, err
	}
	var header savedHeader
	b, lines := NewBuilder(), bufio.NewReader(io.LimitReader(text, maxSavedBytes))
	for n := 1; err == nil; n++ {
		var line []byte
		if line, err = lines.ReadBytes('\n'); err != nil && err != io.EOF {
			return label, img, fmt.Errorf("line %d: %w", n, err)
		} else if len(bytes.TrimSpace(line)) == 0 {
			continue
		}
		if err := decodeLine(line, &header, b); err != nil {
			return label, img, fmt.Errorf("line %d: %w", n, err)
		}
	}
	if header.Format == "" {
		return label, img, errors.New("the file is empty")
	} else if header.Point != len(b.Ops) || header.SetupOps < 0 || header.SetupOps > len(b.Ops) {
		return label, img, fmt.Errorf("the header announces %d operations, %d of them setup, but the file has %d", header.Point, header.SetupOps, len(b.Ops))
	}
	b.SetupOps, b.SectorSize, b.Context = header.SetupOps, header.SectorSize, Printable(header.Context)
	d := newDevice(b.Recording, header.Model, header.Point)
	if header.Format == savedFormat1 {
		header.Lost = migrateLost(d, header.Lost)
	}
	return header.Label, header.at(d).detach(), nil
}

func openSaved(data []byte) (io.Reader, error) {
	if bytes.HasPrefix(data, []byte{0x1f, 0x8b}) {
		return gzip.NewReader(bytes.NewReader(data))
	}
	text, err := textin.Decode(string(data))
	return strings.NewReader(text), err
}

// decodeLine reads the header if that is still empty, and otherwise an operation.
func decodeLine(line []byte, header *savedHeader, b *Builder) error {
	if header.Format == "" {
		if json.Unmarshal(line, header) != nil || header.Format != savedFormat && header.Format != savedFormat1 || !slices.Contains(Models, header.Model) {
			return fmt.Errorf("want a header with the format %q and one of the models %v", savedFormat, Models)
		} else if header.SectorSize != 0 {
			return CheckSectorSize(header.SectorSize)
		}
		return nil
	}
	var o Op
	if err := json.Unmarshal(line, &o); err != nil {
		return err
	} else if len(b.Ops) >= header.Point {
		return fmt.Errorf("the header announces only %d operations", header.Point)
	} else if !isPossible(b.State, &o) {
		return fmt.Errorf("operation %.20q is invalid or does not fit the ones before it", o.Kind)
	}
	o.Call, o.Site = Printable(o.Call), Printable(o.Site)
	b.Add(o)
	return nil
}

// migrateLost translates the lost effects of a file in format 1.
func migrateLost(d *device, old []EffectID) (lost []EffectID) {
	wasLost := map[EffectID]bool{}
	for _, id := range old {
		wasLost[id] = true
	}
	for _, e := range d.pending {
		if wasLost[EffectID{e.Op, int(e.format1Part)}] {
			lost = append(lost, e.EffectID)
		}
	}
	return lost
}

func isValidName(name Name) bool {
	return name != "" && name != "." && name != ".." && !strings.Contains(string(name), "/")
}

// isPossible reports whether a workload could have made an operation in state s.
func isPossible(s *State, o *Op) bool {
	exists, mode := o.Inode != 0 && o.Inode <= s.lastInode, s.Inode(o.Inode).Mode
	removes := exists && o.From.Dir != 0 && s.Lookup(o.From) == o.Inode && o.From != o.To
	adds := s.IsDir(o.To.Dir) && isValidName(o.To.Name)
	if o.Offset < 0 || o.Offset > MaxFileSize-int64(len(o.Data)) || o.Length < 0 || o.Length > MaxFileSize || o.Overlap < 0 ||
		o.Exchanged != 0 && o.Kind != OpRename || len(o.Data) > 0 && o.Kind != OpWrite && o.Kind != OpAck {
		return false
	}
	switch o.Kind {
	case OpAck:
		return !o.changesNames()
	case OpSync:
		return !o.changesNames() && (exists || o.Inode == 0)
	case OpChmod:
		return !o.changesNames() && exists
	case OpWrite, OpTruncate:
		return !o.changesNames() && exists && mode.IsRegular()
	case OpCreate:
		return (adds || o.To.Dir == 0) && o.From.Dir == 0 && o.Inode == s.lastInode+1 &&
			slices.Contains([]fs.FileMode{0, fs.ModeDir, fs.ModeSymlink, fs.ModeNamedPipe, fs.ModeSocket}, o.Mode.Type())
	case OpLink:
		return adds && o.From.Dir == 0 && exists && (!mode.IsDir() || s.Inode(o.Inode).Links == 0)
	case OpRemove:
		return removes && o.To.Dir == 0
	case OpRename:
		return removes && adds && (o.Exchanged == 0 || o.Exchanged == s.Lookup(o.To))
	}
	return false
}
