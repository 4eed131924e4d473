package lazy

import (
	"errors"
	"fmt"
	"slices"

	"tornpage/engine/host"
	"tornpage/engine/objects"
)

// Snapshot is the state of a volume at one instant, including unsynced writes.
type Snapshot struct {
	Manifest *Manifest
	v        *Volume
	known    map[ChunkID]bool // stored already, or in changed
	changed  []changedChunk   // still to be uploaded
}

type changedChunk struct {
	id   ChunkID
	data []byte
}

// Capture takes a snapshot. Writes wait while it reads the local chunks. Remote chunks
// are referenced without being fetched, and changed ones stay in memory until Upload.
func (v *Volume) Capture() (*Snapshot, error) {
	v.names.Lock()
	defer v.names.Unlock()
	v.writes.Lock()
	defer v.writes.Unlock()
	s := &Snapshot{Manifest: &Manifest{ChunkSize: v.cfg.ChunkSize}, v: v, known: map[ChunkID]bool{}}
	if v.chunkMap != nil {
		s.addParent(v.chunkMap.manifest)
	}
	if v.uploaded != nil {
		s.addParent(v.uploaded)
	}
	if v.loading() {
		v.m.Mark("lazy.snapshot-while-loading")
	}
	names, err := v.List()
	for _, name := range names {
		if err == nil {
			err = s.addFile(name)
		}
	}
	if err != nil {
		return nil, fmt.Errorf("lazy: snapshot: %w", err)
	}
	return s, nil
}

func (s *Snapshot) addParent(parent *Manifest) {
	for _, f := range parent.Files {
		for _, id := range f.Chunks {
			s.known[id] = true
		}
	}
}

func (s *Snapshot) addFile(name string) (err error) {
	v, f, info := s.v, s.v.byName[name], FileInfo{Name: name}
	backing, err := v.backing.Open(name, host.ClassData, false)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, backing.Close()) }()
	if info.Size, err = backing.Size(); err != nil {
		return err
	}
	buffer := make([]byte, min(v.cfg.ChunkSize, info.Size))
	for start := int64(0); start < info.Size; start += v.cfg.ChunkSize {
		i, end := len(info.Chunks), min(start+v.cfg.ChunkSize, info.Size)
		// A short last chunk has changed if the file has grown, even while it is remote.
		if f != nil && end <= f.Size && !f.local[i] {
			info.Chunks = append(info.Chunks, f.Chunks[i])
			continue
		}
		if err := v.load(f, start, end); err != nil {
			return err
		}
		data := buffer[:end-start]
		if _, err := backing.ReadAt(data, start); err != nil {
			return err
		}
		id := idOf(data)
		if info.Chunks = append(info.Chunks, id); !s.known[id] {
			s.known[id], s.changed = true, append(s.changed, changedChunk{id, slices.Clone(data)})
		}
	}
	s.Manifest.Files = append(s.Manifest.Files, info)
	return nil
}

// Pending returns the number of chunks that Upload still has to store.
func (s *Snapshot) Pending() int { return len(s.changed) }

// Upload stores the changed chunks and then the manifest, whose key it returns. The
// store must be the one that holds the volume's earlier snapshots. After an error,
// calling it again continues the upload.
func (s *Snapshot) Upload(store Store) (key string, err error) {
	const uploaders = 8
	m, manifest := s.v.m, s.Manifest.encode()
	if len(manifest) > objects.MaxObject {
		return "", fmt.Errorf("lazy: a manifest of %d chunks does not fit in one object; use larger chunks", s.Manifest.chunks())
	}
	running, done := uploaders, m.NewCond(host.WaitWork)
	for range uploaders {
		m.Go("lazy upload", func() {
			for len(s.changed) > 0 && err == nil {
				c := s.changed[0]
				s.changed = s.changed[1:]
				if failed := store.Client.Put(c.id.Key(), c.data); failed != nil {
					s.changed, err = append(s.changed, c), failed
				}
			}
			running--
			done.Signal()
		})
	}
	for running > 0 {
		done.Wait()
	}
	key = fmt.Sprintf("snapshots/%x", idOf(manifest))
	if err == nil {
		err = store.Client.Put(key, manifest)
	}
	if err != nil {
		return "", fmt.Errorf("lazy: upload snapshot: %w", err)
	}
	s.changed, s.v.uploaded = nil, s.Manifest
	m.Mark("lazy.snapshot-uploaded")
	return key, nil
}
