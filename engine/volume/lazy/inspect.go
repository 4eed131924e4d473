package lazy

// The names under which the chunk map is written, commits a restore, and is used. They are
// for tools that inspect the backing disk.
const (
	NewMapFile       = mapNew
	RestoringMapFile = mapRestoring
	MapFile          = mapName
)

// DecodeChunkMap returns the manifest in the content of a chunk map.
func DecodeChunkMap(b []byte) (*Manifest, error) {
	var c chunkMap
	err := c.decode(b)
	return c.manifest, err
}

// RecordedIn reports whether a write to the chunk map at an offset sets the bit of a chunk.
// Chunks are numbered through all files of the manifest.
func RecordedIn(b []byte, off int64, chunk int) bool {
	offset, mask := bitPosition(chunk)
	at := int64(offset) - off
	return 0 <= at && at < int64(len(b)) && b[at]&mask != 0
}
