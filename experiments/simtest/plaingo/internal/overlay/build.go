//go:build linux && (amd64 || arm64)

package overlay

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
)

// guestTag is the build tag of everything that is built for the simulator.
const guestTag = "tornpage_guest"

// renameRawCalls gives other names to the assembly functions of x/sys/unix that enter the kernel
// directly. The guest package defines the original names. An overlay cannot do this, because
// the go command refuses to replace files in the module cache.
const renameRawCalls = "golang.org/x/sys/unix=-D=·SyscallNoError=·unusedSyscall -D=·RawSyscallNoError=·unusedRawSyscall"

// Target is a program to build.
type Target struct {
	Dir     string // where the go command runs
	Package string
	Test    bool // build the package's test binary
	Tags    []string
	Variant Variant
}

// Build builds a program, or finds it up to date, and opens it. The file stays the
// same if another test process rebuilds the program.
func (t *Toolchain) Build(ctx context.Context, target Target) (*os.File, error) {
	dir, err := filepath.Abs(target.Dir)
	if err != nil {
		return nil, err
	}
	target.Dir = dir
	file := filepath.Join(t.Cache, filepath.Base(filepath.Join(dir, target.Package))+"-"+digest(fmt.Sprint(target)))
	lock, err := os.Create(file + ".lock")
	if err != nil {
		return nil, err
	}
	defer lock.Close()
	if err := syscall.Flock(int(lock.Fd()), syscall.LOCK_EX); err != nil {
		return nil, err
	}
	args := []string{"build"}
	if target.Test {
		args = []string{"test", "-c", "-vet=off"}
	}
	if target.Variant != (Variant{}) {
		flags, err := t.variantFlags(ctx, &target, file+".src")
		if err != nil {
			return nil, err
		}
		args = append(args, flags...)
	}
	if _, err := output(t.command(ctx, target, append(args, "-o", file)...)); err != nil {
		return nil, fmt.Errorf("cannot build %s for the simulator: %w%s", target.Package, err, t.cgoAdvice(ctx, target))
	}
	return os.Open(file)
}

func (t *Toolchain) command(ctx context.Context, target Target, args ...string) *exec.Cmd {
	tags := strings.Join(append(slices.Clone(target.Tags), guestTag, "timetzdata"), ",") // the simulated disk has no time zone files
	if !slices.Contains(args, "-overlay") {
		args = append(args, "-overlay", t.overlayFile())
	}
	args = append(args, "-tags", tags, "-asmflags", renameRawCalls,
		"-race=false", "-buildvcs=false", "-buildmode=exe", target.Package)
	return t.goCommand(ctx, target.Dir, args...)
}

func (t *Toolchain) goCommand(ctx context.Context, dir string, args ...string) *exec.Cmd {
	c := exec.CommandContext(ctx, filepath.Join(t.root, "bin", "go"), args...)
	c.Dir = dir
	c.Env = append(c.Environ(), "GOROOT="+t.root, "GOTOOLCHAIN=local", "CGO_ENABLED=0", "GOOS=linux", "GOARCH="+runtime.GOARCH)
	return c
}

// cgoAdvice names the packages with C code, which are a likely reason for a failed build.
func (t *Toolchain) cgoAdvice(ctx context.Context, target Target) string {
	c := t.command(ctx, target, "list", "-e", "-deps", fmt.Sprint("-test=", target.Test), "-f", "{{if and .CgoFiles (not .Standard)}}{{.ImportPath}}{{end}}")
	c.Env = append(c.Env, "CGO_ENABLED=1")
	text, _ := output(c)
	if packages := strings.Fields(string(text)); len(packages) > 0 {
		return "\ncgo cannot be simulated, so programs are built with CGO_ENABLED=0. These packages use cgo: " + strings.Join(packages, ", ")
	}
	return ""
}
