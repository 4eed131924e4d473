package lazy

import (
	"fmt"

	"tornpage/engine/host"
	"tornpage/engine/objects"
)

// Source supplies the chunks of a snapshot.
type Source interface {
	// GetChunk blocks for a chunk and verifies it. The volume retries
	// objects.ErrUnavailable and reports any other error to the reader.
	GetChunk(ChunkID) ([]byte, error)
}

// Store keeps snapshots in object storage.
type Store struct{ Client *objects.Client }

// Key returns the name of the chunk's object.
func (id ChunkID) Key() string { return fmt.Sprintf("chunks/%x", id[:]) }

// GetChunk implements Source.
func (s Store) GetChunk(id ChunkID) ([]byte, error) {
	b, err := s.Client.Get(id.Key())
	if err == nil && idOf(b) != id {
		return nil, fmt.Errorf("%w: the content does not match its hash", objects.ErrDamaged)
	}
	return b, err
}

// GetManifest downloads the manifest that Snapshot.Upload stored under key.
func (s Store) GetManifest(key string) (m *Manifest, err error) {
	b, err := s.Client.Get(key)
	if err == nil {
		m, err = decodeManifest(b)
	}
	if err != nil {
		return nil, fmt.Errorf("lazy: snapshot %s: %w", key, err)
	}
	return m, nil
}

// ChunkError reports a chunk that could not be loaded. It wraps host.ErrIO.
type ChunkError struct {
	File  string
	Index int
	ID    ChunkID
	Err   error
}

// Error names the chunk and its object.
func (e *ChunkError) Error() string {
	return fmt.Sprintf("lazy: %v: chunk %d of %s (object %s): %v", host.ErrIO, e.Index, e.File, e.ID.Key(), e.Err)
}

// Unwrap returns host.ErrIO and the cause.
func (e *ChunkError) Unwrap() []error { return []error{host.ErrIO, e.Err} }
