package pgwal

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"tornpage/engine/page"
)

const (
	maxLine        = 32 << 20  // a commit record lists its subtransactions and invalidation messages
	maxGap         = 16 << 20  // the other lines between two records
	maxMessageLine = 256 << 20 // pg_waldump prints a logical message whole, in hexadecimal
	maxPreamble    = 20        // lines, such as a shell prompt, before the first record
)

// damageMessage matches the errors of pg_waldump that do not occur at a normal end of the log.
var damageMessage = regexp.MustCompile(`checksum|invalid info bits|invalid contrecord|invalid magic number 0*[1-9A-F]|could not read`)

// staleMessage matches the errors that either damage or a standby's recycled segment causes.
var staleMessage = regexp.MustCompile(`invalid resource manager|incorrect prev-link|invalid record length.*got [1-9]|record length.*too long`)

// textParser parses the output of pg_waldump, with or without -b.
type textParser struct {
	*reader
	file       string
	line       int
	terminated bool // the line ended in a newline
	searched   int  // bytes of an incomplete line that are known to hold no line end

	record     Record
	recordLine int  // where record started; 0 if there is none to deliver
	compressed bool // some image had a length that only compression produces
	filtered   bool // records are missing
}

func (p *textParser) parse(name string, in io.Reader) error {
	p.file, p.line, p.info.Format = name, 0, "text"
	lines := bufio.NewScanner(transform.NewReader(in, unicode.BOMOverride(transform.Nop)))
	lines.Buffer(make([]byte, 64<<10), 2*maxMessageLine) // splitLine applies the limits
	lines.Split(p.splitLine)
	sinceRecord := 0 // bytes
	for lines.Scan() {
		p.line++
		sinceRecord += len(lines.Bytes()) + 1
		line := strings.TrimSpace(lines.Text())
		if strings.HasPrefix(line, "rmgr:") {
			if err := p.deliver(); err != nil {
				return err
			}
			sinceRecord = 0
		} else if sinceRecord > maxGap {
			return p.damage(p.line, fmt.Errorf("more than %d MiB of text without a record, which is the limit", maxGap>>20))
		}
		if err := p.parseLine(line); err != nil {
			return p.damage(p.line, err)
		}
	}
	switch r := &p.record; {
	case lines.Err() != nil:
		return p.damage(p.line+1, lines.Err())
	case p.recordLine == 0 && p.line > 0:
		return p.damage(1, errForeign)
	case p.recordLine == 0:
		return nil
	case !p.terminated && len(r.Blocks) == 0 && r.Type.Kind >= newPage:
		return p.damage(p.line, errors.New("the line is truncated: expected a block reference"))
	case !p.terminated:
		p.warn("%s: line %d has no newline; the file may be truncated.", name, p.line)
	default:
		p.completeLastRecord()
	}
	return p.deliver()
}

// completeLastRecord accepts output that was cut between two lines, as by head. The
// last record's lengths are known, but the references to its images may be missing.
func (p *textParser) completeLastRecord() {
	r := &p.record
	missing := r.ImageBytes
	for _, b := range r.Blocks {
		if missing -= b.Image.Len; b.HasImage && b.Image.Len == 0 {
			return // without -b, a record is one line
		}
	}
	if missing > 0 {
		p.warn("%s: line %d: the last record lacks block references; its images are listed under relation 0/0/0.", p.file, p.recordLine)
	}
	for ; missing > 0 && len(r.Blocks) <= maxBlockID; missing -= page.Size {
		r.Blocks = append(r.Blocks, Block{ID: uint8(len(r.Blocks)), HasImage: true})
	}
}

var errForeign = errors.New(`not a WAL segment, a tar archive or pg_waldump output (lines that start with "rmgr:")`)

// splitLine splits at LF, CRLF or CR.
func (p *textParser) splitLine(b []byte, atEOF bool) (advance int, line []byte, err error) {
	// The scanner passes a long line again after each read. Searching all of it each time would be quadratic.
	if !atEOF && !bytes.ContainsAny(b[p.searched:], "\r\n\x00") {
		p.searched = len(b)
		return 0, nil, checkLineLength(b)
	}
	p.searched = 0
	advance, line, err = bufio.ScanLines(b, atEOF)
	window := line
	if advance == 0 && len(b) > 0 {
		window = b[:len(b)-1]
	}
	if i := bytes.IndexByte(window, '\r'); i >= 0 {
		advance, line = i+1, b[:i]
	}
	if bytes.IndexByte(window, 0) >= 0 {
		return 0, nil, errForeign
	}
	if advance > 0 {
		p.terminated = advance > len(line)
	}
	return advance, line, err
}

func checkLineLength(line []byte) error {
	limit := maxLine
	if bytes.Contains(line[:min(len(line), 64)], []byte("LogicalMessage")) {
		limit = maxMessageLine
	}
	if len(line) > limit {
		return fmt.Errorf("the line is longer than %d MiB; is this the output of pg_waldump?", limit>>20)
	}
	return nil
}

func (p *textParser) damage(line int, err error) error {
	return &DamageError{fmt.Sprintf("%s: line %d", p.file, line), err}
}

func (p *textParser) parseLine(line string) error {
	t := &tokens{rest: line}
	switch {
	case strings.HasPrefix(line, "rmgr:"):
		return p.parseRecord(t)
	case strings.HasPrefix(line, "blkref") && p.recordLine > 0:
		return p.parseBlocks(t)
	case strings.HasPrefix(line, "pg_waldump"):
		if damageMessage.MatchString(line) {
			return fmt.Errorf("pg_waldump stopped at damaged WAL: %.300q", line)
		}
		if staleMessage.MatchString(line) {
			p.warn("%s: line %d: pg_waldump stopped at an invalid record. On a standby that is the end of the log; elsewhere it is damage.", p.file, p.line)
		}
		if strings.Contains(line, ": fatal: ") {
			p.info.Version = 14
		}
		p.info.Since15 = p.info.Since15 || strings.Contains(line, ": error: error in WAL record")
	case line == "", line[0] == '#', strings.HasPrefix(line, "first record is after"):
	case t.accept("Type", "N"):
		return errors.New("this is the summary of pg_waldump --stats; run pg_waldump -b without --stats")
	case strings.Contains(line, "len (rec/tot)"), p.recordLine > 0 && !hasUserText(p.record.Type):
		return fmt.Errorf(`expected a line that starts with "rmgr:" or "blkref", found %.60q`, line)
	case p.recordLine == 0 && p.line > maxPreamble:
		p.line = 1
		return errForeign
	}
	return nil
}

// hasUserText reports whether the description can contain anything, even newlines.
func hasUserText(t *Type) bool {
	return t.Name == "RESTORE_POINT" || t.Name == "MESSAGE" || t.Name == "PREPARE"
}

func (p *textParser) parseRecord(t *tokens) error {
	rmgr := t.expect("rmgr").name()
	withoutImages, total := t.expect("len", "rec", "tot").length(), t.length()
	t.expect("tx").uint32()
	lsn, prev := t.expect("lsn").lsn(), t.expect("prev").lsn()
	name := t.expect("desc").name()
	if name == "UNKNOWN" {
		name += " (" + t.name() + ")"
	}
	r := &p.record
	switch {
	case t.err != nil:
		return t.err
	case withoutImages < recordHeader || total < withoutImages:
		return fmt.Errorf("invalid record lengths %d/%d", withoutImages, total)
	case lsn < r.LSN+LSN(r.Len):
		return fmt.Errorf("the record at %v starts before the end of the previous one at %v; records must be in LSN order, each once", lsn, r.LSN)
	case r.Type != nil && prev != r.LSN && !p.filtered:
		p.filtered = true
		p.warn("%s: records are missing before line %d. Predictions need unfiltered pg_waldump output.", p.file, p.line)
	case r.Type != nil && prev == r.LSN:
		p.inferSegmentSize(lsn)
	}
	*r = Record{LSN: lsn, Type: p.types.get(rmgr, name), Len: total, ImageBytes: total - withoutImages, Blocks: r.Blocks[:0], desc: t.rest}
	p.recordLine = p.line
	switch r.Type.Kind {
	case Checkpoint:
		r.Redo = t.expect("redo").lsn()
		_, t.rest, _ = strings.Cut(t.rest, "fpw")
		fallthrough
	case FPWChange:
		r.FPW = t.oneOf("false", "true") == 1
	case timestamped:
		if _, after, found := strings.Cut(r.desc, ": "); found && strings.HasSuffix(name, "_PREPARED") { // it starts with an XID
			r.desc = after
		}
		r.Time = p.parseTime(r.desc)
	case CheckpointStart:
		r.Redo, p.info.Since15 = lsn, true
	case heapInsert, heapUpdate, indexInsert, noBlockData:
		p.info.Since15 = p.info.Since15 || strings.Contains(r.desc, "off: ")
	}
	if i := strings.Index(r.desc, "blkref #"); i >= 0 && !hasUserText(r.Type) {
		r.desc, t.rest = r.desc[:i], r.desc[i:]
		return p.parseBlocks(t)
	}
	return t.err
}

func (p *textParser) parseBlocks(t *tokens) error {
	r := &p.record
	for t.err == nil && t.accept("blkref") {
		b := Block{ID: uint8(t.number(10, 8))}
		if n := len(r.Blocks); n > 0 && r.Blocks[n-1].ID >= b.ID && t.err == nil {
			return fmt.Errorf("block reference #%d is repeated or out of order", b.ID)
		}
		b.Relation = Relation{Tablespace: t.expect("rel").uint32(), Database: t.uint32(), Filenode: t.uint32()}
		if t.accept("fork") {
			b.Relation.Fork = uint32(t.oneOf(forkNames...))
		}
		b.Number = t.expect("blk").uint32()
		b.HasImage, b.Verify = t.accept("FPW"), t.accept("for", "WAL", "verification")
		if b.HasImage && t.accept("hole") {
			p.parseImage(t, &b.Image)
		}
		b.WillInit = initializes(r.Type, b.ID)
		// The "postgres" database has OID 5 since version 15, and had one from this range before.
		p.info.Since15 = p.info.Since15 || b.Relation.Database == 5
		p.info.Probably14 = p.info.Probably14 || b.Relation.Database >= 12000 && b.Relation.Database < 16384
		r.Blocks = append(r.Blocks, b)
	}
	if word := t.next(); word != "" {
		t.fail("the end of the line", word)
	}
	return t.err
}

func (p *textParser) parseImage(t *tokens, im *Image) {
	im.HoleOffset, im.HoleLen = t.expect("offset").length(), t.expect("length").length()
	im.Len = page.Size - im.HoleLen
	if t.accept("compression", "saved") {
		im.Len -= t.length()
		if t.accept("method") {
			im.Compression, p.info.Since15 = Compression(t.oneOf(compressionNames...)), true
		} else {
			im.Compression, p.info.Version = PGLZ, 14
		}
	}
	if t.err == nil {
		t.err = im.validate()
	}
}

// initializes stands in for the WILL_INIT flag, which pg_waldump does not print.
func initializes(t *Type, block uint8) bool {
	switch t.Name {
	case "SPLIT_L", "SPLIT_R":
		return block == 1
	case "NEWROOT":
		return block != 1
	}
	return block == 0 && (t != t.Base || t.Rmgr == "Sequence" || t.Name == "INSERT_LISTPAGE")
}

// deliver completes the pending record with the lengths that text only implies.
func (p *textParser) deliver() error {
	r, line := &p.record, p.recordLine
	if line == 0 {
		return nil
	}
	p.recordLine = 0
	if err := p.sizeImages(); err != nil {
		return p.damage(line, err)
	}
	if len(r.Blocks) > 0 {
		const blockHeader, relationHeader = 8, 12
		payload := r.Len - recordHeader - relationHeader - blockHeader*len(r.Blocks)
		for i := range r.Blocks {
			if b := &r.Blocks[i]; b.HasImage {
				payload -= b.Image.Cost()
			}
		}
		r.Blocks[0].Payload = max(0, payload)
	}
	return p.emit(r)
}

// sizeImages divides the record's image bytes among the images of unknown length.
func (p *textParser) sizeImages() error {
	r := &p.record
	left, unsized := r.ImageBytes, 0
	for i := range r.Blocks {
		if left -= r.Blocks[i].Image.Len; r.Blocks[i].HasImage && r.Blocks[i].Image.Len == 0 {
			unsized++
		}
	}
	if left < unsized || left > unsized*page.Size {
		return fmt.Errorf("the record has %d bytes of page images, which does not match its block references; is it truncated?", r.ImageBytes)
	}
	// Both ends of the hole in a heap or B-tree page are multiples of four.
	p.compressed = p.compressed || left%4 != 0 && (r.Type.Kind >= noBlockData || r.Type.Kind == Hint)
	for i := range r.Blocks {
		if im := &r.Blocks[i].Image; r.Blocks[i].HasImage && im.Len == 0 {
			im.Len = left / unsized
			left, unsized = left-im.Len, unsized-1
			if p.compressed {
				im.Compression = UnknownMethod
			}
		}
	}
	return nil
}
