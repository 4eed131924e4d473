package labs

import (
	"bytes"
	"cmp"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"tornpage/experiments/labs/internal/rules"
	"tornpage/experiments/labs/internal/suite"
	"tornpage/internal/gocmd"
)

// DefaultTimeout is the time limit of one part.
const DefaultTimeout = 30 * time.Second

// compileTimeout limits type-checking, and again compiling, once the tests are built.
const compileTimeout = 3 * time.Minute

// Options controls Grade and Verify.
type Options struct {
	Secret   string        // determines the seeds; if empty, they are those of a student's "go test"
	Timeout  time.Duration // per part; 0 means DefaultTimeout
	Progress func()        // optional; Grade calls it after each part, Verify after each lab
	// PrivateTests is an optional directory of plans named PART.plan or PART-LABEL.plan.
	// A part passes only if its plans pass too.
	PrivateTests string
}

func (o Options) step() {
	if o.Progress != nil {
		o.Progress()
	}
}

// seed is all that the process running a solution learns about the secret.
func (o Options) seed(lab Lab, part suite.Part) uint64 {
	if o.Secret == "" {
		return 0
	}
	mac := hmac.New(sha256.New, []byte(o.Secret))
	fmt.Fprintf(mac, "%s/%s", lab.Name, part.Name)
	return binary.BigEndian.Uint64(mac.Sum(nil))
}

// errRejected marks a fault of the submission, as opposed to one of the grader's setup.
var errRejected = errors.New("the code does not compile or breaks a lab rule")

// program is a temporary module that links any number of solutions, each as its
// own package, with the checkout's tests.
type program struct {
	dir       string
	checker   *rules.Checker
	solutions int
}

// newProgram compiles the tests. The caller must call remove.
func (c Course) newProgram(ctx context.Context) (_ *program, err error) {
	p := &program{}
	if p.dir, err = os.MkdirTemp("", "tornpage-lab-"); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			p.remove()
		}
	}()
	checkout, err := c.module()
	if err != nil {
		return nil, err
	}
	// Unlike a replace directive, a workspace shares the checkout's build cache under -trimpath.
	if err := writeFiles(p.dir, rules.Sources{
		"go.mod":  fmt.Sprintf("module %s\ngo %s\n", modulePath, checkout.Go.Version),
		"go.work": fmt.Sprintf("go %s\nuse .\nuse %q\n", checkout.Go.Version, c.root),
	}); err != nil {
		return nil, err
	}
	if err := p.goBuild(ctx, "tornpage/experiments/labs/labtest"); err != nil {
		return nil, err
	}
	p.checker, err = rules.NewChecker(ctx, c.root, true)
	return p, err
}

func (p *program) remove() { os.RemoveAll(p.dir) }

func (p *program) goBuild(ctx context.Context, args ...string) error {
	cmd := exec.CommandContext(ctx, "go", append([]string{"build", "-buildvcs=false", "-mod=readonly"}, args...)...)
	cmd.Dir = p.dir
	cmd.Env = append(cmd.Environ(), "GOWORK=auto")
	if out, err := gocmd.CombinedOutput(cmd); err != nil {
		return fmt.Errorf("go build: %w\n%s", cmp.Or(ctx.Err(), err), out)
	}
	return nil
}

// add checks a solution and returns its index for run.
func (p *program) add(ctx context.Context, lab Lab, sources rules.Sources) (int, error) {
	checked := make(chan []string, 1)
	go func() { checked <- p.checker.Check(sources, lab.Provided) }()
	select {
	case <-ctx.Done():
		return 0, ctx.Err()
	case <-time.After(compileTimeout):
		return 0, fmt.Errorf("%w: type-checking took more than %v", errRejected, compileTimeout)
	case problems := <-checked:
		if len(problems) > 0 {
			return 0, fmt.Errorf("%w:\n%s", errRejected, strings.Join(problems, "\n"))
		}
	}
	index := p.solutions
	p.solutions++
	return index, writeFiles(filepath.Join(p.dir, fmt.Sprintf("s%d", index)), sources)
}

func (p *program) executable() string { return filepath.Join(p.dir, "grader.exe") }

func (p *program) link(ctx context.Context) error {
	source, arguments := "package main\nimport \"tornpage/experiments/labs/labtest\"\n", ""
	for i := range p.solutions {
		source += fmt.Sprintf("import s%d \"%s/s%d\"\n", i, modulePath, i)
		arguments += fmt.Sprintf("s%d.Solution(), ", i)
	}
	if err := writeFiles(p.dir, rules.Sources{"main.go": source + "func main() { labtest.Main(" + arguments + ") }\n"}); err != nil {
		return err
	}
	limited, cancel := context.WithTimeout(ctx, compileTimeout)
	defer cancel()
	if err := p.goBuild(limited, "-ldflags=-s -w", "-o", p.executable()); err != nil {
		return cmp.Or(ctx.Err(), fmt.Errorf("%w: %w", errRejected, err))
	}
	return nil
}

// run runs one part in a process of its own. The part passes only if the tests in
// that process write a passing outcome; its output and exit code cannot do that.
func (p *program) run(ctx context.Context, solution int, lab Lab, part suite.Part, opt Options) (outcome suite.Outcome, err error) {
	private, err := readPrivateTests(lab, opt.PrivateTests)
	if err != nil {
		return outcome, err
	}
	request := suite.Request{
		Private:  private[part.Name],
		Solution: solution, Lab: lab.Name, Part: part.Name, Seed: opt.seed(lab, part), Timeout: cmp.Or(opt.Timeout, DefaultTimeout),
		ResultFile: filepath.Join(p.dir, fmt.Sprintf("%d-%s.json", solution, part.Name)),
	}
	input, err := json.Marshal(request)
	if err != nil {
		return outcome, err
	}
	limited, cancel := context.WithTimeout(ctx, request.Timeout)
	defer cancel()
	var stderr crashLog
	cmd := exec.CommandContext(limited, p.executable())
	cmd.Dir, cmd.Stdin, cmd.Stderr = p.dir, bytes.NewReader(input), &stderr
	cmd.Env = []string{"GOMAXPROCS=1", "GOGC=400", "GOTRACEBACK=none"}
	runErr := cmd.Run()
	result, readErr := os.ReadFile(request.ResultFile)
	switch {
	case ctx.Err() != nil:
		err = ctx.Err()
	case runErr == nil && readErr == nil:
		err = json.Unmarshal(result, &outcome)
	case limited.Err() != nil:
		outcome.Message = suite.TimedOut(request.Timeout)
	case cmd.ProcessState == nil:
		err = runErr
	case cmd.ProcessState.ExitCode() == 1: // log.Fatal in labtest.Main
		err = fmt.Errorf("the tests could not run: %s", stderr.tail)
	default:
		outcome.Message = stderr.describe(cmd.ProcessState)
	}
	return outcome, err
}

// crashLog keeps the end of a process's standard error.
type crashLog struct{ tail []byte }

func (l *crashLog) Write(b []byte) (int, error) {
	l.tail = append(l.tail, b...)
	l.tail = l.tail[max(0, len(l.tail)-1<<20):]
	return len(b), nil
}

var crashLine = regexp.MustCompile(`(?m)^(fatal error|panic): .*`)

func (l *crashLog) describe(state *os.ProcessState) string {
	switch line := string(crashLine.Find(l.tail)); {
	case strings.Contains(line, "out of memory"):
		return suite.OutOfMemory
	case line != "":
		return "the test process crashed: " + line
	default:
		return fmt.Sprintf("the test process ended without a result (%v); it may have run out of memory", state)
	}
}
