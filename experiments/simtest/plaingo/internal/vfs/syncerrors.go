//go:build linux && (amd64 || arm64)

package vfs

import "cmp"

// syncErrors counts the failed syncs of a file. As on Linux, every open file description of the file
// reports a failure once, in its next sync. A description that is opened after a report does not.
//
// The syncs of directories are not counted, because a failed one drops nothing.
type syncErrors struct {
	count    int
	reported int // the count at the latest report
	last     error
}

func (e *syncErrors) add(err error) {
	if err != nil {
		e.count, e.last = e.count+1, err
	}
}

// syncHandle is fsync, or with dataOnly fdatasync, of an open file description.
func (fs *FS) syncHandle(h *handle, dataOnly bool) error {
	err := fs.syncFile(h.node, dataOnly)

	// The count is read after the wait, because a concurrent sync may have dropped the data that this one covers.
	failed := &h.syncErrors
	if h.seenSyncErrors == failed.count {
		return err
	}
	h.seenSyncErrors, failed.reported = failed.count, failed.count
	return cmp.Or(err, failed.last)
}
