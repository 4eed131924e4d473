package crash

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"io"
	"slices"
)

// Format 1 was written before the Ext4 model let a size persist without its data. It
// numbers the effects of a write differently. Formats 1 and 2 need Recording.OldRules,
// and all formats before N need Recording.BeforeFormatN, for N from 4 to 7. Format 6 can also lose
// the end of a small write in a kill, and has Crash.SeparateTimes. Older files name neither.
const (
	savedFormat1 = "tornpage crashtest 1"
	savedFormat2 = "tornpage crashtest 2"
	savedFormat3 = "tornpage crashtest 3"
	savedFormat4 = "tornpage crashtest 4"
	savedFormat5 = "tornpage crashtest 5"
	savedFormat6 = "tornpage crashtest 6"
	savedFormat  = "tornpage crashtest 7"
)

// dataPerLine is the most data that Encode puts on one line, so that neither it nor Decode
// needs a second copy of a large write.
const dataPerLine = 256 << 10

// Label says where a saved image came from. It holds no command, because one may contain a password.
type Label struct {
	Test    string `json:"test"`             // the name of a Go test
	Message string `json:"message,omitzero"` // how the check failed
	Dir     Name   `json:"dir,omitzero"`     // the path at which the workload saw its directory
}

// savedHeader is the first line of a saved image. One JSON line follows for each
// operation before the crash.
type savedHeader struct {
	Format string `json:"format"`
	Label
	SetupOps   int    `json:"setup"`
	SectorSize int64  `json:"sector_size,omitzero"`
	Context    string `json:"context,omitzero"`
	OldRules   bool   `json:"old_rules,omitzero"`
	// NotRewritten says that the last operation empties a file which the workload did not go on to rewrite.
	NotRewritten bool        `json:"not_rewritten,omitzero"`
	Correction   *correction `json:"correction,omitzero"`
	Crash
}

// savedOp is the line of an operation. If Size is set, the operation has that many bytes
// of data, and lines with nothing but data follow until all are there.
type savedOp struct {
	Op
	Size int `json:"size,omitzero"`
}

type savedData struct {
	Data []byte `json:"data"`
}

// Encode writes an image with all that is needed to build it again, as JSON lines.
func Encode(w io.Writer, label Label, img Image) error {
	var line bytes.Buffer
	encoder := json.NewEncoder(&line)
	encoder.SetEscapeHTML(false)
	flush := func(err error) error {
		if err == nil {
			_, err = w.Write(line.Bytes())
		}
		line.Reset()
		return err
	}
	r := img.Recording
	notRewritten := img.Point > r.SetupOps && r.Ops[img.Point-1].empties() && !r.isRewritten(img.Point-1)
	format := savedFormat
	if r.BeforeFormat4 {
		format = savedFormat3
	} else if r.BeforeFormat5 {
		format = savedFormat4
	} else if r.BeforeFormat6 {
		format = savedFormat5
	} else if r.BeforeFormat7 {
		format = savedFormat6
	}
	err := flush(encoder.Encode(savedHeader{format, label, r.SetupOps, r.SectorSize, r.Context, r.OldRules, notRewritten, img.correction(), img.Crash}))
	for i := 0; i < img.Point && err == nil; i++ {
		o := savedOp{Op: r.Ops[i]}
		var more []byte
		if len(o.Data) > dataPerLine {
			o.Size, o.Data, more = len(o.Data), nil, o.Data
		}
		err = flush(encoder.Encode(&o))
		for part := range slices.Chunk(more, dataPerLine) {
			if err == nil {
				err = flush(encoder.Encode(savedData{part}))
			}
		}
	}
	return err
}

// EncodeCompressed is Encode with gzip, for images that include a real directory.
func EncodeCompressed(w io.Writer, label Label, img Image) error {
	z, _ := gzip.NewWriterLevel(w, gzip.BestSpeed) // the level is valid
	return errors.Join(Encode(z, label, img), z.Close())
}
