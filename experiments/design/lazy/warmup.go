package lazy

import (
	"errors"
	"io"
	"strings"

	"tornpage/engine/host"
	"tornpage/engine/page"
	"tornpage/engine/volume/lazy"
	"tornpage/experiments/scenario"
)

// warmUp starts the configured warm-up. A fast snapshot restore completes before the
// database starts, and so does the checker's read of the whole volume at the end.
func (in *instance) warmUp(m host.Machine, v *lazy.Volume, disk host.Disk) {
	names, err := disk.List()
	if err != nil {
		m.Exit(err)
	}
	final := in.env.Mode == scenario.Checked && in.env.ClientsDone()
	if final || in.warmup == "fast-restore" {
		if err := inParallel(m, names, func(name string) error { return scan(disk, name, true) }); err != nil {
			m.Exit(err)
		}
		return
	}
	var workingSet []lazy.Extent
	if in.warmup == "working-set" && in.previous != nil {
		workingSet = in.previous.WorkingSet()
	}
	m.Go("warm-up", func() {
		err := errors.Join(inParallel(m, workingSet, v.Load), inParallel(m, names, func(name string) error {
			if in.warmup == "device" || strings.HasPrefix(name, "rel-") && (in.warmup == "tables" || in.warmup == "indexes") {
				return scan(disk, name, in.warmup != "tables")
			}
			return nil
		}))
		if err != nil {
			m.Logf("warm-up: %v", err)
		}
	})
}

// scan reads a file. Without withIndexes it stops at a B-tree page, which has a special area.
func scan(disk host.Disk, name string, withIndexes bool) error {
	f, err := disk.Open(name, host.ClassData, false)
	if err != nil {
		return err
	}
	buffer := make([]byte, 4*page.Size)
	for off := int64(0); err == nil; off += int64(len(buffer)) {
		_, err = f.ReadAt(buffer, off)
		if special := (*page.Page)(buffer).Special(); !withIndexes && special > 0 && special < page.Size {
			break
		}
	}
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return errors.Join(err, f.Close())
}

// inParallel processes the items in up to ten tasks and returns the first error.
func inParallel[T any](m host.Machine, items []T, process func(T) error) (first error) {
	running, done := min(10, len(items)), m.NewCond(host.WaitWork)
	for range running {
		m.Go("scan", func() {
			for len(items) > 0 {
				item := items[0]
				items = items[1:]
				if err := process(item); first == nil {
					first = err
				}
			}
			running--
			done.Signal()
		})
	}
	for running > 0 {
		done.Wait()
	}
	return first
}
