package encrypt

import (
	"cmp"
	"errors"
	"io"
	"slices"

	"tornpage/engine/host"
)

// file is an open file. Its offsets are the same in plaintext and ciphertext.
type file struct {
	*inode
	stored host.File
	disk   *disk
}

func alignDown(off int64) int64 { return off - off%blockSize }
func alignUp(off int64) int64   { return alignDown(off + blockSize - 1) }

// padding is how much longer the stored file is. It is the same for both sizes.
func padding(size int64) int64 {
	if size%blockSize == 0 {
		return 0
	}
	return blockSize
}

func (f *file) Size() (int64, error) {
	size, err := f.stored.Size()
	return max(0, size-padding(size)), err
}

func (f *file) ReadAt(b []byte, off int64) (int, error) {
	size, err := f.Size()
	if err != nil {
		return 0, err
	}
	if off < 0 || len(b) == 0 {
		return f.stored.ReadAt(b, off)
	}
	start := alignDown(off)
	blocks := make([]byte, alignUp(off+int64(len(b)))-start)
	n, err := f.readBlocks(blocks, start)
	if err != nil {
		return 0, err
	}
	end := max(off, min(size, start+int64(n)))
	if n = copy(b, blocks[off-start:end-start]); n < len(b) {
		return n, io.EOF
	}
	return n, nil
}

// readBlocks reads into b and returns the length of the whole blocks, which it decrypts.
func (f *file) readBlocks(b []byte, off int64) (int, error) {
	n, err := f.stored.ReadAt(b, off)
	if err != nil && !errors.Is(err, io.EOF) {
		return 0, err
	}
	n -= n % blockSize
	f.disk.decrypt(b[:n], off)
	return n, nil
}

func (f *file) WriteAt(b []byte, off int64) (int, error) {
	if off < 0 || len(b) == 0 {
		return f.stored.WriteAt(b, off)
	}
	f.writing.Lock()
	err := f.write(b, off)
	if err != nil {
		f.tailSize = 0
	}
	f.writing.Unlock()
	if err != nil {
		return 0, err
	}
	return len(b), nil
}

func (f *file) write(b []byte, off int64) error {
	start, end := alignDown(off), off+int64(len(b))
	size, err := f.Size()
	if err == nil && end > alignDown(size) {
		err = f.loadTail(size)
	}
	blocks := make([]byte, alignUp(end)-start, alignUp(end)-start+blockSize)
	last := blocks[len(blocks)-blockSize:]
	if err == nil && off > start {
		err = f.currentBlock(blocks[:blockSize], start, size)
	}
	if err == nil && end%blockSize > 0 {
		err = f.currentBlock(last, alignDown(end), size)
	}
	if err != nil {
		return err
	}
	copy(blocks[off-start:], b)
	if end > alignDown(size) {
		f.tail, f.tailSize = [blockSize]byte(last), max(size, end)
	}
	f.disk.encrypt(blocks, start)
	if end > size {
		blocks = blocks[:end+padding(end)-start]
	}
	if observe := f.disk.m.cfg.OnWrite; observe != nil {
		observe(b, blocks)
	}
	if _, err = f.stored.WriteAt(blocks, start); err == nil && end > size && end == alignUp(size) {
		err = f.stored.Truncate(end) // the last block is full, so the padding goes
	}
	return err
}

// currentBlock reads the plaintext of a block that will be changed in part.
func (f *file) currentBlock(block []byte, off, size int64) (err error) {
	switch {
	case off >= size:
	case off == alignDown(size):
		copy(block, f.tail[:])
	default:
		_, err = f.readBlocks(block, off)
	}
	return err
}

// loadTail caches a partial last block, and erases what a lost append left after it.
func (f *file) loadTail(size int64) error {
	if padding(size) == 0 || f.tailSize == size {
		return nil
	}
	erased, err := f.eraseAfter(size)
	if erased && err == nil {
		f.syncErr = cmp.Or(f.stored.Sync(), f.syncErr)
	}
	if err == nil {
		f.tailSize = size
	}
	return err
}

// eraseAfter zeroes the bytes that are padding in a file of the given size, and
// leaves their first block in f.tail. It reports whether it had to write.
func (f *file) eraseAfter(size int64) (bool, error) {
	f.tailSize = 0
	start := alignDown(size)
	storedSize, err := f.stored.Size()
	if err != nil {
		return false, err
	}
	b := make([]byte, min(2*blockSize, storedSize-start))
	if _, err := f.readBlocks(b, start); err != nil {
		return false, err
	}
	// A whole second block may be encrypted zeros, which would not survive being shortened.
	dirty := len(b) == 2*blockSize || slices.Max(b[size-start:]) > 0
	clear(b[size-start:])
	if f.tail = [blockSize]byte(b); dirty {
		f.disk.encrypt(b[:blockSize], start)
		_, err = f.stored.WriteAt(b, start)
	}
	return dirty, err
}

func (f *file) Truncate(size int64) error {
	if size < 0 {
		return f.stored.Truncate(size)
	}
	f.writing.Lock()
	old, err := f.Size()

	// Shrinking does not get rid of the old padding: if the file grows again before a sync,
	// a power cut can keep the new size with the old blocks.
	if err == nil && size != old {
		err = f.loadTail(old)
	}
	if err == nil && size < old && padding(size) > 0 {
		_, err = f.eraseAfter(size)
	}
	if f.tailSize = 0; err == nil {
		err = f.stored.Truncate(size + padding(size))
	}
	f.writing.Unlock()
	return err
}

func (f *file) Sync() error {
	err := f.stored.Sync()
	err, f.syncErr = cmp.Or(err, f.syncErr), nil
	return err
}

func (f *file) Close() error { return f.stored.Close() }

// StartWriteback implements host.Flusher.
func (f *file) StartWriteback(off int64, n int) { host.StartWriteback(f.stored, off, n) }

// WillRead implements host.Adviser.
func (f *file) WillRead(off int64, n int) {
	host.WillRead(f.stored, off, n)
}
