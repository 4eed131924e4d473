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
	disk := m.Disk("data")
	file, err := disk.Open("pages", host.ClassData, true)
	if err != nil {
		return nil, err
	}
	return &PageFile{file: file, log: log}, disk.SyncDir()
}

// Read fills page with the version of it that was last written.
func (f *PageFile) Read(id PageID, page *Page) error {
	_, err := f.file.ReadAt(page[:], int64(id)*PageSize)
	return err
}

// Write writes a page to the file. It may become durable at any time until Sync returns.
func (f *PageFile) Write(id PageID, page *Page) error {
	if err := f.log.Flush(page.LSN()); err != nil {
		return err
	}
	_, err := f.file.WriteAt(page[:], int64(id)*PageSize)
	return err
}

// Sync makes the pages written before the call durable.
func (f *PageFile) Sync() error { return f.file.Sync() }
