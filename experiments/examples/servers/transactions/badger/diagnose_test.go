package main

import (
	"encoding/binary"
	"testing"
)

// The changes are from the manifest that badger-lost-tables.plan leaves.
func TestOnlyACompactionWithoutOutputIsKnown(t *testing.T) {
	const create1, create2, delete1 = "\x0a\x04\x08\x01\x30\x01", "\x0a\x04\x08\x02\x30\x01", "\x0a\x04\x08\x01\x10\x01"
	for last, want := range map[string]bool{create2: false, create2 + delete1: false, delete1: true} {
		manifest := make([]byte, 8)
		for _, record := range []string{"", create1, last} {
			manifest = binary.BigEndian.AppendUint64(manifest, uint64(len(record))<<32)
			manifest = append(manifest, record...)
		}
		if got := deletesWithoutOutput(manifest); got != want {
			t.Errorf("a manifest that ends in %q: got %v, want %v", last, got, want)
		}
	}
}
