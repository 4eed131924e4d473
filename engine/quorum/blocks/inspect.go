package blocks

// The names of a store's files, for tools that inspect a disk.
const (
	PagesFile     = pagesName
	DirectoryFile = directoryName
)

// Placement says in which slot of PagesFile a page lies. A negative slot removes the page.
type Placement struct {
	Key  Key
	Slot int32
}

// DecodeBatch decodes one write to the directory, for tools that inspect a disk. whole says
// that the batch begins a new directory.
func DecodeBatch(b []byte) (list []Placement, whole bool) {
	h, ok := decodeBatch(b)
	for rest := h.body; ok && len(rest) > 0; rest = rest[recordSize:] {
		r := decodeRecord(rest)
		list = append(list, Placement{r.key, r.slot})
	}
	return list, ok && h.before == 0
}
