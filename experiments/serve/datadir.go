package serve

import (
	"cmp"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"tornpage/engine/encrypt"
	"tornpage/faults"
	"tornpage/internal/outfile"
	"tornpage/internal/textin"
)

// dataFormat is the version of the data directory. Raise it when a stored format changes.
const dataFormat = 1

const (
	manifestName = "tornpage.json"
	lockName     = "tornpage.lock"
	// lockWait is time for the children of a killed supervisor to exit.
	lockWait = time.Second
)

// manifest identifies a data directory.
type manifest struct {
	Format int    `json:"format"`
	Design string `json:"design"`
	// Settings are those that determine how data is stored, including defaults.
	Settings map[string]string  `json:"settings"`
	DataKey  encrypt.WrappedKey `json:"wrapped_data_key,omitempty"`
}

// dataDir is a locked data directory. Children inherit the lock, so it is held
// until the last process that could write has ended.
type dataDir struct {
	path string
	lock *os.File
}

func openDataDir(path string) (*dataDir, error) {
	path, err := filepath.Abs(path)
	if err != nil {
		return nil, err
	}
	if err := os.MkdirAll(path, 0o700); err != nil {
		return nil, fmt.Errorf("data directory: %w", err)
	}
	entries, err := os.ReadDir(path)
	if err != nil {
		return nil, err
	}
	if !slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() == manifestName }) &&
		slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() != lockName && e.Name() != "lost+found" }) {
		return nil, OptionError{fmt.Errorf("%s is not empty and has no %s; choose a new or empty data directory", path, manifestName)}
	}
	_ = os.Chmod(path, 0o700) // of a directory that existed, as initdb does; some file systems have no permissions
	d := &dataDir{path: path}
	if d.lock, err = os.OpenFile(filepath.Join(path, lockName), os.O_RDWR|os.O_CREATE, 0o600); err != nil {
		return nil, err
	}
	if err := d.acquire(); err != nil {
		d.close()
		return nil, err
	}
	return d, nil
}

func (d *dataDir) acquire() error {
	for deadline := time.Now().Add(lockWait); time.Now().Before(deadline); time.Sleep(20 * time.Millisecond) {
		if locked, err := tryLock(d.lock); err != nil {
			return fmt.Errorf("locking %s: %w", d.path, err)
		} else if locked {
			return os.WriteFile(d.lock.Name(), fmt.Appendln(nil, os.Getpid()), 0o600)
		}
	}
	owner, _ := os.ReadFile(d.lock.Name())
	return fmt.Errorf("data directory %s is in use by process %.20s or its children; stop that server first", d.path, strings.TrimSpace(string(owner)))
}

func (d *dataDir) close() { _ = d.lock.Close() }

func (d *dataDir) nodesPath() string { return filepath.Join(d.path, "nodes") }

func (d *dataDir) logPath(process string) string { return filepath.Join(d.path, "log", process+".log") }

// applyManifest adds the stored settings to spec, or initializes a new directory from it.
func (d *dataDir) applyManifest(spec *designSpec) error {
	path := filepath.Join(d.path, manifestName)
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		if text, err = newManifest(*spec); err == nil {
			err = outfile.WriteBytes(path, text) // the nodes sync the directory before they store anything
		}
	}
	if err != nil {
		return err
	}
	_ = os.Chmod(path, 0o600) // it may hold the wrapped data key
	if err := spec.merge(text); err != nil {
		return OptionError{fmt.Errorf("%s: %w", path, err)}
	}
	return errors.Join(os.MkdirAll(d.nodesPath(), 0o700), os.MkdirAll(filepath.Dir(d.logPath("")), 0o700))
}

func newManifest(spec designSpec) ([]byte, error) {
	design, err := spec.storage()
	if err != nil {
		return nil, err
	}
	m := manifest{Format: dataFormat, Design: spec.Name, Settings: map[string]string{}}
	for _, s := range settingsOf(design) {
		if given, _ := faults.Lookup(spec.Settings, s.Key); !s.Runtime {
			m.Settings[s.Key] = cmp.Or(given, s.Measured, s.Default)
		}
	}
	if spec.masterKey != nil {
		if m.DataKey, err = spec.masterKey.NewDataKey(rand.Reader); err != nil {
			return nil, err
		}
	}
	text, err := json.MarshalIndent(m, "", "  ")
	return append(text, '\n'), err
}

// merge adds the settings of an encoded manifest, and fails if the two disagree.
func (s *designSpec) merge(encoded []byte) error {
	var m manifest
	text, err := textin.ToUTF8(string(encoded))
	err = cmp.Or(err, json.Unmarshal([]byte(text), &m))
	switch {
	case m.Format != 0 && m.Format != dataFormat:
		return fmt.Errorf("the data has format %d, but this version of tornpage reads format %d", m.Format, dataFormat)
	case err != nil || m.Format == 0 || m.Settings == nil:
		return fmt.Errorf("the file is damaged: %w", cmp.Or(err, errors.New("format or settings are missing")))
	case m.Design != s.Name:
		return fmt.Errorf("the data belongs to design %q, not %q; serve that design or choose another directory", m.Design, s.Name)
	}
	for _, key := range slices.Sorted(maps.Keys(m.Settings)) {
		stored := m.Settings[key]
		if given, ok := faults.Lookup(s.Settings, key); !ok {
			s.Settings = append(s.Settings, faults.KV{Key: key, Value: stored})
		} else if given != stored {
			return fmt.Errorf("the data was created with %s=%s, which cannot change; omit the setting or choose another directory", key, stored)
		}
	}
	return s.unlock(m.DataKey)
}
