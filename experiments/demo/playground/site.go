package playground

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"tornpage/internal/outfile"
)

const (
	indexFile = "index.html"
	// generatorTag identifies an index file that may be replaced.
	generatorTag = `<meta name="generator" content="tornpage play">`
)

// Site holds the playground's files by name.
type Site map[string][]byte

// CheckDir returns an error if writing a site to dir would replace another site's index.
func CheckDir(dir string) error {
	name := filepath.Join(dir, indexFile)
	index, err := os.ReadFile(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err == nil && !bytes.Contains(index, []byte(generatorTag)) {
		return fmt.Errorf("%s exists and was not written by tornpage play", name)
	}
	return err
}

// Write stores the site in a directory, replacing an earlier playground.
func (s Site) Write(dir string) error {
	if err := CheckDir(dir); err != nil {
		return err
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}

	// Without an index, the files in dir are somebody else's. So the index is written first.
	names := slices.Sorted(maps.Keys(s))
	if _, err := os.Stat(filepath.Join(dir, indexFile)); err != nil {
		for _, name := range names {
			if _, err := os.Lstat(filepath.Join(dir, name)); err == nil {
				return fmt.Errorf("%s exists and was not written by tornpage play", filepath.Join(dir, name))
			}
		}
		names = slices.Insert(names, 0, indexFile)
	}

	for _, name := range names {
		if err := outfile.WriteBytes(filepath.Join(dir, name), s[name]); err != nil {
			return err
		}
	}
	return nil
}

// Serve serves the site until ctx is cancelled.
func (s Site) Serve(ctx context.Context, listener net.Listener) error {
	server := &http.Server{Handler: http.HandlerFunc(s.serveFile), ReadHeaderTimeout: 10 * time.Second}
	defer context.AfterFunc(ctx, func() { _ = server.Close() })()
	if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

func (s Site) serveFile(w http.ResponseWriter, r *http.Request) {
	name := cmp.Or(strings.TrimPrefix(r.URL.Path, "/"), indexFile)
	if s[name] == nil {
		http.NotFound(w, r)
		return
	}
	http.ServeContent(w, r, name, time.Time{}, bytes.NewReader(s[name]))
}
