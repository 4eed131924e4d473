package lazy

import (
	"errors"
	"fmt"

	"tornpage/engine/host"
)

// Restore replaces everything on a disk with a snapshot whose chunks are all remote.
// Files get their full size at once, so free space does not change during loading.
// No Volume may be open on the disk. Open finishes an interrupted restore.
func Restore(disk host.Disk, m *Manifest) error {
	err := m.validate()
	if err == nil {
		content := encodeChunkMap(m)
		err = createFile(disk, mapNew, int64(len(content)), content)
	}
	if err == nil {
		err = renameDurably(disk, mapNew, mapRestoring)
	}
	if err == nil {
		err = replaceFiles(disk, m)
	}
	if err != nil {
		return fmt.Errorf("lazy: restore: %w", err)
	}
	return nil
}

func resumeRestore(m host.Machine, disk host.Disk) error {
	c, err := openChunkMap(disk, mapRestoring)
	if errors.Is(err, host.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	m.Mark("lazy.restore-resumed")
	return errors.Join(c.file.Close(), replaceFiles(disk, c.manifest))
}

func replaceFiles(disk host.Disk, m *Manifest) error {
	names, err := disk.List()
	for _, name := range names {
		if err == nil && name != mapRestoring {
			err = disk.Remove(name)
		}
	}
	for _, f := range m.Files {
		if err == nil {
			err = createFile(disk, f.Name, f.Size, nil)
		}
	}
	if err != nil {
		return err
	}
	return renameDurably(disk, mapRestoring, mapName)
}

func createFile(disk host.Disk, name string, size int64, content []byte) error {
	f, err := disk.Open(name, host.ClassData, true)
	if err != nil {
		return err
	}
	if err = f.Truncate(size); err == nil && len(content) > 0 {
		_, err = f.WriteAt(content, 0)
	}
	if err == nil {
		err = f.Sync()
	}
	return errors.Join(err, f.Close())
}

// renameDurably renames a file after all earlier changes of the directory are durable.
func renameDurably(disk host.Disk, from, to string) error {
	if err := disk.SyncDir(); err != nil {
		return err
	}
	if err := disk.Rename(from, to); err != nil {
		return err
	}
	return disk.SyncDir()
}
