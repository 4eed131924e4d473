//go:build linux && (amd64 || arm64)

package plaingo_test

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"flag"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"os/exec"
	"os/signal"
	"regexp"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"tornpage/experiments/simtest/plaingo"
	"tornpage/internal/testtier"
)

// recorder collects what a test would print. The test binary is also built for the simulator,
// so these tests do without testify.
type recorder struct {
	testing.TB
	output strings.Builder
}

func (r *recorder) Logf(format string, args ...any)   { fmt.Fprintf(&r.output, format+"\n", args...) }
func (r *recorder) Errorf(format string, args ...any) { r.Logf(format, args...) }
func (r *recorder) Error(args ...any)                 { fmt.Fprintln(&r.output, args...) }
func (r *recorder) Fatalf(format string, args ...any) { r.Logf(format, args...); runtime.Goexit() }

func simulated() bool { return flag.Lookup("tornpage.plan") == nil }

// replay runs one plan, and requires that the output and the servers' logs match a regular expression.
func replay(t *testing.T, s plaingo.Scenario, plan, want string) {
	if output := replayOutput(t, s, plan); !regexp.MustCompile(want).MatchString(output) {
		t.Errorf("want a match of %s in\n%s", want, output)
	}
}

func replayOutput(t *testing.T, s plaingo.Scenario, plan string) string {
	testtier.FullOnly(t)
	if !simulated() {
		file := t.TempDir() + "/test.plan"
		if err := os.WriteFile(file, []byte("tornpage plan 1\nseed 1\nscenario "+t.Name()+" clients=2 "+plan+"\nat 1s quiet\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		for name, value := range map[string]string{"tornpage.plan": file, "tornpage.shrink": "0", "test.v": "true"} {
			defer flag.Set(name, flag.Lookup(name).Value.String())
			flag.Set(name, value)
		}
	}
	return outputOf(t, s)
}

func requireOutput(t *testing.T, s plaingo.Scenario, want string) {
	if output := outputOf(t, s); !regexp.MustCompile(want).MatchString(output) {
		t.Errorf("want a match of %s in\n%s", want, output)
	}
}

// outputOf returns what a test of the scenario prints.
func outputOf(t *testing.T, s plaingo.Scenario) string {
	r := &recorder{TB: t}
	var wg sync.WaitGroup
	wg.Go(func() { plaingo.Run(r, s) })
	wg.Wait()
	return r.output.String()
}

// serving is a scenario whose server is a function.
func serving(main func()) plaingo.Scenario { return scenario(plaingo.Server{Main: main}) }

// readOnly is a scenario whose plans need no storage, because they only read. Its server may drop what the probes write.
func readOnly(main func()) plaingo.Scenario {
	s := serving(main)
	s.Evicts = true
	return s
}

const onlyReads = "ops=10 writes=0 think=200ms"

func TestTLSAndSIGTERM(t *testing.T) {
	s := readOnly(func() {
		public, private, _ := ed25519.GenerateKey(nil)
		certificate, _ := x509.CreateCertificate(rand.Reader, &x509.Certificate{}, &x509.Certificate{}, public, private)
		server := &http.Server{Addr: ":443", TLSConfig: &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{certificate}, PrivateKey: private}}}}
		server.Handler = http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { log.Print(r.Proto) })
		greeting, _ := os.ReadFile("/etc/greeting")
		log.Printf("%s %s%s", greeting, os.Getenv("NAME"), os.Getenv("TORNPAGE_TESTS"))
		go server.ListenAndServeTLS("", "")
		ctx, _ := signal.NotifyContext(context.Background(), syscall.SIGTERM)
		<-ctx.Done()
		log.Print("shut down: ", server.Shutdown(context.Background()))
	})
	s.Servers[0].Env, s.Servers[0].Files = []string{"NAME=world"}, map[string]string{"/etc/greeting": "hello"}
	client := &http.Client{Transport: &http.Transport{ForceAttemptHTTP2: true, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}}
	s.Get = func(context.Context, string) (string, error) {
		response, err := client.Get("https://store/")
		if err != nil {
			return "", err
		}
		return "", response.Body.Close()
	}
	s.Put = func(ctx context.Context, key, _ string) error {
		_, err := s.Get(ctx, key)
		return err
	}
	replay(t, s, onlyReads+"\nconfig sigterm=100ms", `(?s)hello world\n.*HTTP/2.0.*receives SIGTERM.*shut down: <nil>.*hello world\n.*HTTP/2.0.* passes`)
}

func TestHangShowsGoroutines(t *testing.T) {
	var mu sync.Mutex
	replay(t, readOnly(func() {
		log.Fatal(http.ListenAndServe(":8080", http.HandlerFunc(func(http.ResponseWriter, *http.Request) { mu.Lock() })))
	}), onlyReads+" timeout=5s", `(?s)progress broken.*goroutines of store at .*:\n\d+ goroutines \[sync.Mutex.Lock\]\n  in \S+TestHangShowsGoroutines\S+ at function_test.go:\d+`)
}

func TestPanicFailsTheRun(t *testing.T) {
	replay(t, readOnly(func() { panic(net.ErrClosed) }), onlyReads, `panic broken: store \(boot 1\) .* use of closed network connection; +in \S+TestPanicFailsTheRun`)
}

func onlySeed1(t *testing.T) {
	if testtier.FullOnly(t); !simulated() {
		before := flag.Lookup("tornpage.seed").Value.String()
		t.Cleanup(func() { flag.Set("tornpage.seed", before) })
		flag.Set("tornpage.seed", "1")
	}
}

// removeSavedPlans deletes the plans that a test and its subtests save for their failures, once they have ended.
func removeSavedPlans(t *testing.T) {
	t.Cleanup(func() {
		os.RemoveAll("testdata/tornpage/" + t.Name())
		os.Remove("testdata/tornpage")
	})
}

func TestUnreachableServer(t *testing.T) {
	onlySeed1(t)
	s := readOnly(func() { log.Print("listening"); log.Fatal(http.ListenAndServe("localhost:8080", nil)) })
	s.RecoveryTime = 2 * time.Second
	requireOutput(t, s, `(?sm)^no server answers, even without faults: Get .*connection refused\n.*not on localhost.*store .* listening`)
}

func TestExitsAreNotBlamedOnAddresses(t *testing.T) {
	onlySeed1(t)
	s := readOnly(func() { log.Fatal("no configuration") })
	s.RecoveryTime = 2 * time.Second
	requireOutput(t, s, `(?m)^no server answers, even without faults: store exits: .*no configuration\n +\d`)
}

func TestServerThatCannotRestartGetsAReport(t *testing.T) {
	onlySeed1(t)
	setFlag(t, "tornpage.shrink", "0")
	removeSavedPlans(t)

	s := serving(func() {
		if err := os.Mkdir("lock", 0o700); err != nil {
			log.Fatal(err)
		}
		syncPath(".")

		var values sync.Map
		http.ListenAndServe(":8080", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Method == http.MethodPut {
				value, _ := io.ReadAll(r.Body)
				values.Store(r.URL.Path, value)
			} else if value, ok := values.Load(r.URL.Path); ok {
				w.Write(value.([]byte))
			}
		}))
	})
	s.RecoveryTime = 2 * time.Second
	requireOutput(t, s, `(?s)progress broken: store fails to start: .*file exists.*replay: `)
}

func TestKnownFailures(t *testing.T) {
	onlySeed1(t)
	setFlag(t, "tornpage.strategy", "swarm,correlated")
	s := readOnly(func() { panic(net.ErrClosed) })
	s.KnownFailures = []string{"another bug", "panic broken.*closed network"}
	requireOutput(t, s, `(?s)^known failure at seed 1 \(swarm\): panic.*known failure at seed 1 \(correlated\).*all 2 runs ended in known failures`)
}

func TestUnsupportedCallStopsTheTest(t *testing.T) {
	replay(t, readOnly(func() { syscall.Syscall(syscall.SYS_GETITIMER, 0, 0, 0) }), onlyReads, `(?s)^simtest: store made a system call that is not simulated: getitimer.*function_test.go`)
}

func TestDisabledSyscallFails(t *testing.T) {
	s := readOnly(func() { panic(exec.Command("/usr/bin/helper").Run()) })
	s.Servers[0].DisabledSyscalls = []string{"execve"}
	replay(t, s, onlyReads, `fork/exec /usr/bin/helper: function not implemented`)
}

func TestSetupMustWorkInTheSimulator(t *testing.T) {
	if _, err := os.Stat("function_test.go"); err != nil {
		t.Fatal(err)
	}
	replay(t, readOnly(func() {}), onlyReads, `(?s)did not reach plaingo.Run.*stat function_test.go: no such file`)
}

func TestCgoIsRefused(t *testing.T) {
	replay(t, scenario(plaingo.Server{Package: "./testdata/cgo"}), onlyReads, `cgo cannot be simulated.*These packages use cgo: \S+/testdata/cgo`)
}

func TestOldSDKRunsWithoutAssertions(t *testing.T) {
	s := scenario(plaingo.Server{Package: ".", Dir: "testdata/oldsdk"})
	s.Evicts = true // it stores nothing
	replay(t, s, onlyReads, `passes`)
}
