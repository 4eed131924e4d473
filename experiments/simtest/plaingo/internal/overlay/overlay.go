package overlay

import (
	"bytes"
	"context"
	"crypto/sha256"
	"embed"
	"encoding/json"
	"errors"
	"fmt"
	"go/version"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"tornpage/experiments/simtest/plaingo/internal/instrument"
	"tornpage/experiments/simtest/plaingo/internal/wire"
	"tornpage/internal/gocmd"
	"tornpage/internal/outfile"
)

//go:embed all:_std
var added embed.FS

// addedPackages maps the folders of added to those below GOROOT/src.
var addedPackages = map[string]string{
	"_std/runtime": "runtime", "_std/guest": "internal/tornpage", "_std/testing": "testing",
	"_std/cfile": "internal/coverage/cfile", "_std/delay": instrument.DelayPackage,
}

// Toolchain is a Go installation together with its overlay.
type Toolchain struct {
	Version string
	Cache   string // holds the overlay and the programs that were built with it

	root     string // GOROOT
	modCache string
}

// UnsupportedError says why the simulator cannot work with this Go release or this kernel.
type UnsupportedError struct {
	error
	Kernel bool // no other Go release would help
}

// portingVariable names a release to accept although it is not verified.
const portingVariable = "TORNPAGE_PORTING"

// Open writes the overlay for the go command in PATH, unless it is cached.
func Open(ctx context.Context) (*Toolchain, error) {
	var env struct{ GOROOT, GOVERSION, GOMODCACHE, GOEXPERIMENT, GOCACHE string }
	text, err := output(exec.CommandContext(ctx, "go", "env", "-json", "GOROOT", "GOVERSION", "GOMODCACHE", "GOEXPERIMENT", "GOCACHE"))
	if err == nil {
		err = json.Unmarshal(text, &env)
	}
	if err != nil {
		return nil, fmt.Errorf("the go command is needed to build the servers: %w", err)
	}
	if err := checkRelease(env.GOVERSION, env.GOEXPERIMENT); err != nil {
		return nil, UnsupportedError{error: err}
	} else if size := os.Getpagesize(); size != wire.PageSize {
		return nil, UnsupportedError{fmt.Errorf("the simulator needs memory pages of %d bytes, but this kernel's have %d", wire.PageSize, size), true}
	}
	files, err := editedFiles(os.DirFS(filepath.Join(env.GOROOT, "src")), env.GOVERSION)
	if err != nil {
		return nil, UnsupportedError{error: fmt.Errorf("the edits of the Go runtime do not fit %s in %s:\n%w\n%s",
			env.GOVERSION, env.GOROOT, err, Advice(env.GOVERSION))}
	}
	cache, err := os.UserCacheDir()
	if err != nil {
		cache = env.GOCACHE
	}
	cache = filepath.Join(cache, "tornpage", "plaingo")
	t := &Toolchain{Version: env.GOVERSION, Cache: filepath.Join(cache, env.GOVERSION+"-"+digest(env.GOROOT, files)), root: env.GOROOT, modCache: env.GOMODCACHE}
	if err := os.MkdirAll(t.Cache, 0o755); err != nil {
		return nil, err
	}
	if t.inModuleCache(t.root) { // the go command refuses to overlay files there, unless they have another path
		t.root = filepath.Join(cache, "goroot-"+digest(env.GOROOT))
		if err := os.Symlink(env.GOROOT, t.root); err != nil && !errors.Is(err, fs.ErrExist) {
			return nil, err
		}
	}
	return t, t.write(files)
}

func (t *Toolchain) inModuleCache(dir string) bool {
	return t.modCache != "" && strings.HasPrefix(dir, t.modCache+string(filepath.Separator))
}

// checkRelease accepts every patch release of a supported series. Whether the edits fit it, and
// whether the self-test passes, is checked before its first use.
func checkRelease(release, experiment string) error {
	if experiment != "" {
		return fmt.Errorf("the simulator's edits of the Go runtime are not verified with GOEXPERIMENT=%s; unset it", experiment)
	}
	var series []string
	for _, v := range verified {
		series = append(series, version.Lang(v))
	}
	if slices.Contains(series, version.Lang(release)) || os.Getenv(portingVariable) == release {
		return nil
	}
	return fmt.Errorf("the simulator supports %s, but this is %s. %s", strings.Join(series, " and "), release, Advice(release))
}

// IsVerified reports whether this package's tests and the examples have passed on a Go release.
func IsVerified(release string) bool { return slices.Contains(verified, release) }

// Advice says how to switch from a Go release that does not work to a verified one.
func Advice(release string) string {
	// A release that is not older also satisfies the go line of the user's go.mod.
	suggested, limit := verified[len(verified)-1], "\nThe go line in go.mod must not name a later release."
	if i := slices.IndexFunc(verified, func(v string) bool { return version.Compare(v, release) >= 0 }); i >= 0 {
		suggested, limit = verified[i], ""
	}
	return fmt.Sprintf("To use a verified release, run\n\n\tGOTOOLCHAIN=%s go test\n\n"+
		"The go command then downloads that release into its module cache; your installation does not change.%s", suggested, limit)
}

// editedFiles returns the overlay's files by their paths below GOROOT/src.
func editedFiles(src fs.FS, release string) (map[string]string, error) {
	files := map[string]string{"internal/tornpage/wire.go": strings.Replace(wire.Source, "\npackage wire", "\n\npackage tornpage", 1)}
	for from, to := range addedPackages {
		entries, _ := added.ReadDir(from)
		for _, e := range entries {
			text, _ := added.ReadFile(path.Join(from, e.Name()))
			files[path.Join(to, e.Name())] = string(text)
		}
	}
	var failures []error
	for _, e := range edits {
		if e.release != "" && e.release != version.Lang(release) {
			continue
		}
		if files[e.file] == "" {
			text, err := fs.ReadFile(src, e.file)
			files[e.file], failures = string(text), append(failures, err)
		}
		if text, err := e.apply(files[e.file]); err != nil {
			failures = append(failures, err)
		} else {
			files[e.file] = text
		}
	}
	return files, errors.Join(failures...)
}

func (t *Toolchain) overlayFile() string { return filepath.Join(t.Cache, "overlay.json") }

// write stores the files, and last the list that names them.
func (t *Toolchain) write(files map[string]string) error {
	if _, err := os.Stat(t.overlayFile()); err == nil {
		return nil
	}
	replace := map[string]string{}
	for name, text := range files {
		file := filepath.Join(t.Cache, "src", name)
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			return err
		}
		if err := outfile.WriteBytes(file, []byte(text)); err != nil {
			return err
		}
		replace[filepath.Join(t.root, "src", name)] = file
	}
	text, err := json.Marshal(struct{ Replace map[string]string }{replace})
	if err != nil {
		return err
	}
	return outfile.WriteBytes(t.overlayFile(), text)
}

// digest returns a short hash of values. Package fmt prints maps in the order of their keys.
func digest(values ...any) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q", values))
	return fmt.Sprintf("%x", sum[:8])
}

// output runs the go command and returns its standard output.
func output(c *exec.Cmd) ([]byte, error) {
	var stdout, stderr bytes.Buffer
	c.Stdout, c.Stderr = &stdout, &stderr
	if err := gocmd.Run(c); err != nil {
		return nil, fmt.Errorf("go %s: %w\n%s", c.Args[1], err, bytes.TrimSpace(stderr.Bytes()))
	}
	return stdout.Bytes(), nil
}
