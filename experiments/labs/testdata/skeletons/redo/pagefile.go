package lab

import "tornpage/engine/host"

// PageFile stores pages on the disk "data", which in this lab writes an aligned
// page atomically.
type PageFile struct {
	file host.File
	log  *Log
}

// OpenPageFile opens the data file, creating it if necessary.
func OpenPageFile(m host.Machine, log *Log) (*PageFile, error) {
	panic("OpenPageFile is not implemented")
}

// Read fills page with the version of it that was last written.
func (f *PageFile) Read(id PageID, page *Page) error {
	panic("Read is not implemented")
}

// Write writes a page to the file. It may become durable at any time until Sync returns.
func (f *PageFile) Write(id PageID, page *Page) error {
	panic("Write is not implemented")
}

// Sync makes the pages written before the call durable.
func (f *PageFile) Sync() error { return f.file.Sync() }
