package main

import (
	"bytes"
	"encoding/binary"

	storage "tornpage/engine/local"
	"tornpage/engine/page"
)

// rangesPolicy logs the bytes that each change alters, and no image. Repair applies them all, in order.
// With atWrites it also logs what has changed without a WAL record before a write, which is hint bits.
func rangesPolicy(atWrites bool) storage.ImagePolicy {
	policy := storage.ImagePolicy{OnChange: func(storage.PageState) bool { return false }, LogChange: changedRanges, Repair: applyRanges}
	if atWrites {
		policy.LogWrite = changedRanges
	}
	return policy
}

// changedRanges returns each range as its offset, its length and its new bytes.
func changedRanges(p storage.PageState) (data []byte) {
	const longestGap, stride = 4, 128 // a new range costs as much as that gap
	for start := 0; start < page.Size; start++ {
		if start%stride == 0 && bytes.Equal(p.Page[start:][:stride], p.Before[start:][:stride]) {
			start += stride - 1
		}
		if p.Page[start] == p.Before[start] {
			continue
		}

		end := start + 1
		for at := end; at < page.Size && at <= end+longestGap; at++ {
			if p.Page[at] != p.Before[at] {
				end = at + 1
			}
		}

		data = binary.LittleEndian.AppendUint16(data, uint16(start))
		data = binary.LittleEndian.AppendUint16(data, uint16(end-start))
		data, start = append(data, p.Page[start:end]...), end
	}
	return data
}

func applyRanges(p storage.SuspectPage) bool {
	for _, logged := range p.Logged {
		for data := logged.Data; len(data) > 0; {
			start, length := binary.LittleEndian.Uint16(data), binary.LittleEndian.Uint16(data[2:])
			copy(p.Page[start:], data[4:][:length])
			data = data[4+length:]
		}
		if logged.PageLSN != 0 { // LogChange saw the page before it had this LSN
			p.Page.SetLSN(logged.PageLSN)
		}
	}
	return len(p.Logged) > 0
}
