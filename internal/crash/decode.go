package crash

import (
	"bufio"
	"bytes"
	"cmp"
	"compress/gzip"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"
	"unicode/utf8"
	"unique"

	"tornpage/internal/textin"
)

// Limits on the text of a saved image. The largest directory and recording fit, in base64.
const (
	maxSavedOps     = 4 * MaxOps
	maxPaddingBytes = 16 << 20  // of blank lines, spaces and unknown fields
	maxHeaderBytes  = 128 << 20 // it lists the lost effects
	maxLineBytes    = 16 << 20
	maxOldLineBytes = MaxBytes/3*4 + maxLineBytes // formats 1 and 2 have each write on one line
	maxTextBytes    = 1 << 20                     // of a name, message or other value that is not file data
)

// Estimates of the memory that decoding needs, in bytes.
const (
	memoryPerLineByte  = 6   // the line as it grows, and its decoded values
	memoryPerOperation = 900 // the Op and its inode
	memoryPerListItem  = 100 // of the header's lost effects
)

var errNoHeader = fmt.Errorf("want a header with the format %q and one of the models %v", savedFormat, Models)

// decoder reads a saved image line by line.
type decoder struct {
	*Builder
	checkMemory func(need int64) error

	header  savedHeader
	partial *savedOp // the operation whose data the next line continues
	memory  int64    // estimated, for the header and the operations so far
	read    int64    // bytes of text so far
}

// Decode reads what Encode or EncodeCompressed wrote, as a stream. It accepts only operations
// that a workload could have made, so no name in the image leads out of its directory.
func Decode(file io.Reader) (Label, Image, error) {
	return DecodeWithin(file, func(int64) error { return nil })
}

// DecodeWithin is Decode, but asks checkMemory before it needs more bytes in all. That is a
// parameter because importing sysmem would add modules to those that use package crashtest.
func DecodeWithin(file io.Reader, checkMemory func(need int64) error) (label Label, img Image, err error) {
	text, err := openSaved(file)
	if err != nil {
		return label, img, err
	}
	d := &decoder{Builder: NewBuilder(), checkMemory: checkMemory}
	if err := d.readLines(text); err != nil {
		return label, img, err
	}
	header := d.header
	if header.Format == "" {
		return label, img, errors.New("the file is empty")
	} else if header.Point != len(d.Ops) || header.SetupOps < 0 || header.SetupOps > len(d.Ops) {
		return label, img, fmt.Errorf("the header announces %d operations, %d of them setup, but the file has %d",
			header.Point, header.SetupOps, len(d.Ops))
	}
	d.SetupOps, d.SectorSize, d.Context = header.SetupOps, header.SectorSize, Printable(header.Context)
	d.BeforeFormat7 = header.Format != savedFormat
	d.BeforeFormat6 = d.BeforeFormat7 && header.Format != savedFormat6
	d.BeforeFormat5 = d.BeforeFormat6 && header.Format != savedFormat5
	d.BeforeFormat4 = d.BeforeFormat5 && header.Format != savedFormat4
	d.OldRules = header.OldRules || d.BeforeFormat4 && header.Format != savedFormat3
	d.endsInRewrite, d.savedCorrection = !header.NotRewritten, header.Correction.printable()
	device := newDevice(d.Recording, header.Model, header.Point)
	if header.Format == savedFormat1 {
		header.Lost = migrateLost(device, header.Lost)
	}
	img = header.at(device).detach()
	img.MilderUntested, img.WithoutCrash = header.MilderUntested, Printable(header.WithoutCrash)
	return header.Label, img, nil
}

// openSaved returns the text of a file that Encode or EncodeCompressed wrote.
func openSaved(file io.Reader) (*bufio.Reader, error) {
	raw := bufio.NewReader(file)
	start, _ := raw.Peek(2) // a later read reports the error
	if !bytes.Equal(start, []byte{0x1f, 0x8b}) {
		return bufio.NewReader(textin.NewReader(raw)), nil
	}

	unzipped, err := gzip.NewReader(raw)
	if err != nil {
		return nil, err
	}
	return bufio.NewReader(textin.NewReader(unzipped)), nil
}

func (d *decoder) readLines(text *bufio.Reader) error {
	var line []byte
	for number := 1; ; number++ {
		var readErr error
		line, readErr = d.readLine(text, line[:0])
		err := readErr
		if readErr == nil || readErr == io.EOF {
			err = d.decodeLine(line)
		}
		if d.read += int64(len(line)); err == nil && d.read > maxPaddingBytes+2*d.memory {
			err = fmt.Errorf("the file has more than %d MiB of text that describes no operation, which is the limit", maxPaddingBytes>>20)
		}
		if err != nil {
			return fmt.Errorf("line %d: %w", number, err)
		} else if readErr == io.EOF {
			return nil
		}
	}
}

// readLine appends the next line to a buffer. It stops early in one that cannot be JSON, which then fails to parse.
func (d *decoder) readLine(text *bufio.Reader, line []byte) ([]byte, error) {
	for {
		part, readErr := text.ReadSlice('\n')
		line = append(line, part...)
		if err := d.checkLength(len(line)); err != nil {
			return nil, err
		} else if readErr != bufio.ErrBufferFull {
			return line, readErr
		}

		isOtherFile := d.header.Format == "" && !bytes.ContainsAny(line[:1], "{ \t")
		if isOtherFile || bytes.Contains(part, []byte{0}) {
			return line, nil
		}
	}
}

func (d *decoder) checkLength(length int) error {
	limit := maxOldLineBytes
	switch d.header.Format {
	case "":
		limit = maxHeaderBytes
	case savedFormat, savedFormat6, savedFormat5, savedFormat4, savedFormat3:
		limit = maxLineBytes
	}
	if length > limit {
		return fmt.Errorf("the line is longer than %d MiB, which is the limit", limit>>20)
	}
	return d.checkLineFits(length, memoryPerLineByte*int64(length))
}

func (d *decoder) checkLineFits(length int, memory int64) error {
	if err := d.checkMemory(d.memory + memory); err != nil {
		return fmt.Errorf("a line of %d MiB or more %w", length>>20, err)
	}
	return nil
}

// reserve refuses an operation before its data is allocated, if the image would not fit in memory.
func (d *decoder) reserve(o *savedOp) error {
	texts := []string{string(o.Path), string(o.From.Name), string(o.To.Name), string(o.Target), string(o.Xattrs),
		o.Call, o.Site, o.Process, o.Stack}
	if err := checkTexts(texts...); err != nil {
		return err
	}

	// A model divides the workload's writes into effects, which take about as much again.
	data := int64(o.Size + len(o.Data))
	d.memory += memoryPerOperation + data + data/4
	if len(d.Ops) >= d.header.SetupOps {
		d.memory += 2 * data
	}
	for _, text := range texts {
		d.memory += int64(len(text))
	}

	if err := d.checkMemory(d.memory); err != nil {
		return fmt.Errorf("the image %w", err)
	}
	return nil
}

func checkTexts(texts ...string) error {
	for _, text := range texts {
		if len(text) > maxTextBytes {
			return fmt.Errorf("the value %.20q... is longer than %d MiB, which is the limit", text, maxTextBytes>>20)
		}
	}
	return nil
}

func (d *decoder) decodeLine(line []byte) error {
	switch {
	case len(bytes.TrimSpace(line)) == 0:
		return nil
	case d.header.Format == "":
		return d.decodeHeader(line)
	case !utf8.Valid(line): // package json would replace the byte
		return textin.ErrNotUTF8
	case d.partial != nil:
		return d.decodeData(line)
	}
	var o savedOp
	if err := json.Unmarshal(line, &o); err != nil {
		return err
	} else if len(d.Ops) >= d.header.Point {
		return fmt.Errorf("the header announces only %d operations", d.header.Point)
	} else if o.Size < 0 || o.Size > MaxBytes || d.bytes+int64(o.Size+len(o.Data)) > 2*MaxBytes {
		return fmt.Errorf("the file has more than %d GiB of data, which is the limit", 2*MaxBytes>>30)
	} else if err := d.reserve(&o); err != nil {
		return err
	} else if o.Size == 0 {
		return d.add(o.Op)
	}
	o.Data, d.partial = make([]byte, 0, o.Size), &o
	return nil
}

func (d *decoder) decodeHeader(line []byte) error {
	d.memory = memoryPerListItem * int64(bytes.Count(line, []byte(",")))
	if err := d.checkLineFits(len(line), memoryPerLineByte*int64(len(line))); err != nil {
		return err
	}

	formats := []string{savedFormat, savedFormat6, savedFormat5, savedFormat4, savedFormat3, savedFormat2, savedFormat1}
	if json.Unmarshal(line, &d.header) != nil || !slices.Contains(formats, d.header.Format) || !slices.Contains(Models, d.header.Model) {
		return errNoHeader
	} else if !utf8.Valid(line) {
		return textin.ErrNotUTF8
	} else if err := checkTexts(d.header.Test, d.header.Message, string(d.header.Dir), d.header.Context); err != nil {
		return err
	} else if err := CheckSectorSize(cmp.Or(d.header.SectorSize, DefaultSectorSize)); err != nil {
		return err
	}

	count := max(0, d.header.Point)
	if count > maxSavedOps {
		return fmt.Errorf("the header announces more than %d million operations, which is the limit", maxSavedOps/1_000_000)
	} else if err := d.checkMemory(d.memory + memoryPerOperation*int64(count)); err != nil {
		return fmt.Errorf("the image %w", err)
	}
	d.Ops = make([]Op, 0, count) // a slice that grew would need twice as much
	return nil
}

func (d *decoder) decodeData(line []byte) error {
	o := d.partial
	// Decoding into the operation's own buffer leaves no garbage, which would count as memory.
	encoded, isPlain := bytes.CutPrefix(bytes.TrimSpace(line), []byte(`{"data":"`))
	encoded, isComplete := bytes.CutSuffix(encoded, []byte(`"}`))
	data, err := base64.StdEncoding.AppendDecode(o.Data, encoded)
	if err != nil || !isPlain || !isComplete || len(data) != min(o.Size, len(o.Data)+dataPerLine) {
		return fmt.Errorf("want the remaining %d bytes of the operation before", o.Size-len(o.Data))
	}
	o.Data = data
	if len(data) < o.Size {
		return nil
	}
	d.partial = nil
	return d.add(o.Op)
}

func (d *decoder) add(o Op) error {
	if !isPossible(d.State, &o) {
		return fmt.Errorf("operation %.20q is invalid or does not fit the ones before it", o.Kind)
	}
	for _, text := range []*string{&o.Call, &o.Site, &o.Process, &o.Stack} {
		*text = unique.Make(Printable(*text)).Value()
	}
	d.Add(o)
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
	if o.Offset < 0 || o.Offset > MaxFileSize-int64(len(o.Data)) || o.Length < 0 || o.Length > MaxFileSize ||
		!o.Xattrs.isValid() || o.Overlap < 0 ||
		o.Exchanged != 0 && o.Kind != OpRename || len(o.Data) > 0 && o.Kind != OpWrite && o.Kind != OpAck {
		return false
	}
	switch o.Kind {
	case OpAck:
		return !o.changesNames()
	case OpSync:
		return !o.changesNames() && (exists || o.Inode == 0)
	case OpWriteback:
		return !o.changesNames() && exists && mode.IsRegular()
	case OpSetXattrs:
		return !o.changesNames() && exists && mode.Type() != fs.ModeSymlink
	case OpChmod, OpSetTime:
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
