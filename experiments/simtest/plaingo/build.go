//go:build linux && (amd64 || arm64) && !tornpage_guest

package plaingo

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"os"
	"path"
	"regexp"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"testing"

	"tornpage/experiments/simtest/plaingo/internal/assertion"
	"tornpage/experiments/simtest/plaingo/internal/kernel"
	"tornpage/experiments/simtest/plaingo/internal/overlay"
)

// program is how to start a server or a client.
type program struct {
	executable       *os.File
	args, env        []string
	files            map[string]string
	disabledSyscalls []string
	isTest           bool                      // a copy of the test binary
	role             func(env []string) string // if isTest, the value of roleVariable
}

// environment returns the variables with which the real process starts.
func (p program) environment() []string {
	if !p.isTest {
		return p.env
	}
	return slices.Concat(p.env, []string{roleVariable + "=" + p.role(p.env)}, slices.DeleteFunc(os.Environ(), changesRuntime.MatchString))
}

// testDir is the folder of the package under test, before any test changes the working directory.
var testDir, _ = os.Getwd()

// built holds what this test binary has built. The files stay open until it ends.
var built struct {
	sync.Mutex
	toolchain   *overlay.Toolchain
	executables map[buildKey]*os.File
	oldSDK      map[*os.File]bool // built without assertions, because its Antithesis SDK needs cgo
	packages    map[buildKey][]overlay.Package
	statements  map[buildKey]statements
}

type buildKey struct {
	dir, name string
	variant   overlay.Variant
}

func (k buildKey) target() overlay.Target {
	return overlay.Target{Dir: k.dir, Package: cmp.Or(k.name, "."), Test: k.name == "", Tags: buildTags(), Variant: k.variant}
}

// buildProgram builds a main package, or for "" the test binary itself.
func buildProgram(t testing.TB, dir, name string, v overlay.Variant) (*os.File, error) {
	built.Lock()
	defer built.Unlock()
	if built.toolchain == nil {
		toolchain, err := overlay.Open(t.Context())
		if err == nil {
			err = kernel.SelfTest(t.Context(), toolchain)
		}
		if err != nil {
			return nil, err
		}
		built.toolchain, built.executables = toolchain, map[buildKey]*os.File{}
		built.oldSDK, built.packages, built.statements = map[*os.File]bool{}, map[buildKey][]overlay.Package{}, map[buildKey]statements{}
	}
	dir = absoluteDir(dir)
	if f, known := built.executables[buildKey{dir, name, v}]; f != nil {
		return f, nil
	} else if known {
		return nil, overlay.ErrNoOwnPackages
	}
	target := buildKey{dir, name, v}.target()
	f, err := built.toolchain.Build(t.Context(), target)
	if err != nil && strings.Contains(err.Error(), "# "+assertion.Module) { // the compiler's heading for a package
		target.Tags = slices.DeleteFunc(target.Tags, func(tag string) bool { return tag == assertion.BuildTag })
		f, err = built.toolchain.Build(t.Context(), target)
		built.oldSDK[f] = true
	}
	if err == nil || errors.Is(err, overlay.ErrNoOwnPackages) {
		built.executables[buildKey{dir, name, v}] = f
	}
	return f, err
}

func (x *simulation) delayVariant() overlay.Variant {
	return overlay.Variant{Delay: true, DelayImports: x.Open != nil, DelayPackages: strings.Join(x.DelayPackages, " ")}
}

// buildDelayed builds the servers with delay points, also in the libraries that the scenario names.
func (x *simulation) buildDelayed(t testing.TB) (executables, error) {
	all, err := x.buildVariant(t, x.delayVariant())
	if err != nil && len(x.DelayPackages) > 0 {
		err = fmt.Errorf("cannot add delays to the servers; if the error is in a library, leave it out of DelayPackages: %w", err)
	}
	return all, err
}

// checkDelayPackages verifies that each of DelayPackages matches a package of a server. It needs the servers to be built.
func (x *simulation) checkDelayPackages(t testing.TB) (err error) {
	if len(x.DelayPackages) == 0 {
		return nil
	}
	built.Lock()
	defer built.Unlock()

	var packages []overlay.Package
	for _, server := range x.serverPrograms() {
		key := buildKey{dir: absoluteDir(server.Dir), name: server.Package}
		if built.packages[key] == nil {
			if built.packages[key], err = built.toolchain.Packages(t.Context(), key.target()); err != nil {
				return err
			}
		}
		packages = append(packages, built.packages[key]...)
	}

	for _, pattern := range x.DelayPackages {
		if err := built.toolchain.CheckDelayPattern(pattern, packages); err != nil {
			return fmt.Errorf("DelayPackages: %w", err)
		}
	}
	return nil
}

func hasOldSDK(executable *os.File) bool {
	built.Lock()
	defer built.Unlock()
	return built.oldSDK[executable]
}

func absoluteDir(dir string) string {
	if path.IsAbs(dir) {
		return dir
	}
	return path.Join(testDir, dir)
}

// buildTags returns the tags that the running test binary was built with, and the one that enables assertions.
func buildTags() []string {
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, s := range info.Settings {
			if s.Key == "-tags" {
				return append(strings.Split(s.Value, ","), assertion.BuildTag)
			}
		}
	}
	return []string{assertion.BuildTag}
}

// changesRuntime matches the environment variables that copies of the test binary do not
// inherit. They need the others until they reach Run, because the test may depend on them.
var changesRuntime = regexp.MustCompile(`^(GODEBUG|GOTRACEBACK|GOMEMLIMIT|GOCOVERDIR|TZ|PWD|TMPDIR)=`)

// build prepares the programs of all servers and of the clients.
func (x *simulation) build(t testing.TB) error {
	call := countCall(t)
	for _, server := range append([]Server{{Name: clientProgram}}, x.serverPrograms()...) {
		executable, err := buildProgram(t, server.Dir, server.Package, overlay.Variant{})
		if err != nil {
			return err
		}
		p := program{
			executable: executable, files: server.Files, disabledSyscalls: server.DisabledSyscalls, isTest: server.Package == "",
			args: append([]string{path.Base(server.Package)}, server.Args...),
			env:  slices.Concat([]string{assertion.OutputVariable + "=" + assertionFile}, server.Env, kernel.Environment()),
		}
		if p.isTest {
			p.args = testArguments(t, call)
			p.role = func(env []string) string {
				return fmt.Sprintf(roleFormat, t.Name(), call, server.Name, strings.Join(env, "\x00"))
			}
		}
		x.programs[server.Name] = p
	}

	if err := x.checkDelayPackages(t); err != nil {
		return err
	}
	return x.buildVariants(t)
}

// testArguments selects only the calling test, and passes on the flags that the user has defined.
// A benchmark gets enough iterations to reach the given call of Run.
func testArguments(t testing.TB, call int) []string {
	pattern := "^" + strings.ReplaceAll(regexp.QuoteMeta(t.Name()), "/", "$/^") + "$"
	args := []string{"test", "-test.run=" + pattern}
	if _, ok := t.(*testing.B); ok {
		args = []string{"test", "-test.run=^$", "-test.bench=" + pattern, fmt.Sprintf("-test.benchtime=%dx", call)}
	}
	flag.Visit(func(f *flag.Flag) {
		if f.Name == "test.short" || !strings.HasPrefix(f.Name, "test.") && !strings.HasPrefix(f.Name, "tornpage.") {
			args = append(args, fmt.Sprintf("-%s=%s", f.Name, f.Value))
		}
	})
	return args
}
