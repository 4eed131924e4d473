package objects

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"tornpage/engine/host"
)

// entry is an object that is there.
type entry struct {
	key    string
	number uint64 // of its put
}

// index is all objects, sorted by key.
type index []entry

func (x index) find(key string) (int, bool) {
	return slices.BinarySearchFunc(x, key, func(e entry, key string) int { return cmp.Compare(e.key, key) })
}

// put makes number the key's version, and gives the one before, if any.
func (x *index) put(key string, number uint64) (old uint64, replaced bool) {
	i, found := x.find(key)
	if !found {
		*x = slices.Insert(*x, i, entry{key, number})
		return 0, false
	}
	old, (*x)[i].number = (*x)[i].number, number
	return old, true
}

// list gives keys that begin with prefix and lie behind after.
func (x index) list(prefix, after string) (keys []string) {
	i, found := x.find(max(prefix, after))
	if found && after >= prefix {
		i++
	}
	for ; i < len(x) && len(keys) < pageKeys && strings.HasPrefix(x[i].key, prefix); i++ {
		keys = append(keys, x[i].key)
	}
	return keys
}

// load reads the names on a disk. It removes what a crash has left: files that
// were being written, and versions that a newer one had replaced. Then it makes
// all names durable, for a kill may have come before that. Objects with long
// keys are returned in long, by digest.
func load(m host.Machine, disk host.Disk) (x, long index, last uint64, err error) {
	names, err := disk.List()
	if err != nil {
		return nil, nil, 0, fmt.Errorf("objects: list the disk: %w", err)
	}
	cleaned := false
	remove := func(name string) error {
		cleaned = true
		return disk.Remove(name)
	}

	// A kill may have come before the newer version's name was durable. A power failure could then lose both versions.
	removeReplaced := func(name string) error {
		if err := disk.SyncDir(); err != nil {
			return err
		}
		return remove(name)
	}

	for _, name := range names { // sorted, so by number
		number, key, ok := parseName(name)
		into, nameOf := &x, fileName
		if !ok {
			number, key, ok = parseDigestName(name)
			into, nameOf = &long, digestName
		}
		switch {
		case strings.HasPrefix(name, temporary):
			err = remove(name)
		case !ok:
			m.Logf("objects: %q on the disk is no object; ignored", name)
		default:
			last = max(last, number)
			if old, replaced := into.put(key, number); replaced {
				err = removeReplaced(nameOf(old, key))
			}
		}
		if err != nil {
			return nil, nil, 0, fmt.Errorf("objects: remove what a crash left: %w", err)
		}
	}
	if cleaned {
		m.Mark("objects.cleaned")
	}
	if err := disk.SyncDir(); err != nil {
		return nil, nil, 0, fmt.Errorf("objects: sync the directory: %w", err)
	}
	return x, long, last, nil
}
