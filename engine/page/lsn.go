package page

// LSN is a position in the log, in bytes. It prints as PostgreSQL prints it.
type LSN uint64

// MaxOvertaken is how many commits below its newest one a snapshot can lack. See SplitSnapshot.
const MaxOvertaken = 7

// SplitSnapshot decodes the LSN of a snapshot on a writer whose sessions publish their own commits.
// The snapshot has the commits up to newest, except for a number that were overtaken. Records end
// at multiples of 8, so l is newest minus that number.
func (l LSN) SplitSnapshot() (newest LSN, overtaken int) {
	newest = (l + MaxOvertaken) &^ MaxOvertaken
	return newest, int(newest - l)
}

// String gives the two halves in hexadecimal: 0/1FD8.
func (l LSN) String() string { return string(l.appendTo(make([]byte, 0, 17))) }

// appendTo appends String's text to b.
func (l LSN) appendTo(b []byte) []byte {
	b = appendHex(b, uint32(l>>32))
	b = append(b, '/')
	return appendHex(b, uint32(l))
}

func appendHex(b []byte, v uint32) []byte {
	const digits = "0123456789ABCDEF"
	shift := 28
	for shift > 0 && v>>shift == 0 {
		shift -= 4
	}
	for ; shift >= 0; shift -= 4 {
		b = append(b, digits[v>>shift&0xF])
	}
	return b
}
