package outfile

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
)

// These hold for the whole process, as the umask does. A command learns of some inputs only deep
// inside other packages, such as a script that a plan names or a file that a configuration includes.
var (
	reserved  sync.Map // from the name of an output to the flag that gave it
	isPrivate atomic.Bool
)

// Reserve declares that a flag names a file which the command will replace.
func Reserve(flag, name string) { reserved.Store(name, flag) }

func isReserved(name string) bool {
	for output := range reserved.Range {
		if Same(name, output.(string)) {
			return true
		}
	}
	return false
}

// ProtectInput must be called before a file is read. It returns an error if a reserved
// output would replace the file. If not everybody may read the file, it calls KeepPrivate.
func ProtectInput(name string) error {
	info, err := os.Stat(name)
	if name == "-" {
		info, err = os.Stdin.Stat()
	}
	if err != nil || !info.Mode().IsRegular() {
		return nil // reading it reports the error
	}

	if info.Mode()&0o004 == 0 || name != "-" && isInPrivateDirectory(name) {
		KeepPrivate()
	}
	for output, flag := range reserved.Range {
		if other, err := os.Stat(output.(string)); err == nil && os.SameFile(info, other) {
			return fmt.Errorf("%s %s would overwrite the input file %s", flag, output, name)
		}
	}
	return nil
}

// isInPrivateDirectory reports whether a directory above a file keeps other accounts out.
func isInPrivateDirectory(name string) bool {
	path, _ := filepath.Abs(name)
	path, _ = filepath.EvalSymlinks(path) // the caller has just found the file

	for ; path != filepath.Dir(path); path = filepath.Dir(path) {
		if info, err := os.Stat(filepath.Dir(path)); err == nil && info.Mode()&0o001 == 0 {
			return true
		}
	}
	return false
}

// KeepPrivate lets only their owner use the files that are written from now on.
func KeepPrivate() { isPrivate.Store(true) }

// Permitted returns the part of a new file's mode that KeepPrivate allows.
func Permitted(mode fs.FileMode) fs.FileMode {
	if isPrivate.Load() {
		return mode &^ 0o077
	}
	return mode
}

// Reset undoes Reserve and KeepPrivate at the end of a command.
func Reset() {
	reserved.Clear()
	isPrivate.Store(false)
}
