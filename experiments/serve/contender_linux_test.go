package serve

import (
	"bufio"
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/internal/pgtest"
)

var releasedBinary = flag.String("serve.released", "", "absolute path of a released tornpage binary that benchmarks also measure")

// contender is a running server that a benchmark compares with others.
type contender struct {
	name string // the prefix of its metrics
	url  string
	pids func() []int // its live processes, without tornpage's idle supervisor
}

// startDesign serves a design with this source tree and, if -serve.released is given,
// with that binary as well. The source tree comes first.
func startDesign(b *testing.B, design string) []contender {
	s := startServer(b, Options{Design: design})
	contenders := []contender{{"tornpage", s.url, func() []int {
		for len(s.events) > 0 {
			s.track(<-s.events)
		}
		return slices.Collect(maps.Values(s.pids))
	}}}
	if *releasedBinary != "" {
		contenders = append(contenders, startReleased(b, design))
	}
	return contenders
}

func startReleased(b *testing.B, design string) contender {
	cmd := exec.Command(*releasedBinary, "serve", design, "--data", b.TempDir(), "--port", "0", "--json")
	stdout, err := cmd.StdoutPipe()
	require.NoError(b, err)
	require.NoError(b, cmd.Start())
	b.Cleanup(func() {
		_ = cmd.Process.Signal(syscall.SIGTERM)
		_ = cmd.Wait() // its shutdown is not under test
	})
	var event Event
	for events := json.NewDecoder(stdout); event.Kind != Ready; {
		require.NoError(b, events.Decode(&event))
	}
	return contender{"released", event.URL, func() []int { return childrenOf(cmd.Process.Pid) }}
}

// startPostgres starts PostgreSQL with its default settings.
func startPostgres(b *testing.B) contender {
	url := pgtest.Start(b)
	backend := queryInt(b, connect(b, url), "SELECT pg_backend_pid()")
	postmaster := int(procFields(fmt.Sprintf("/proc/%d/status", backend))["PPid"])
	return contender{"postgres", url, func() []int { return append(childrenOf(postmaster), postmaster) }}
}

func childrenOf(parent int) (pids []int) {
	lists, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/children", parent))
	for _, list := range lists {
		text, _ := os.ReadFile(list) // the thread may have ended
		for field := range strings.FieldsSeq(string(text)) {
			pid, _ := strconv.Atoi(field)
			pids = append(pids, pid)
		}
	}
	return pids
}

// procFields returns the numbers in a file of "Name: number" lines, or none if the process has ended.
func procFields(path string) map[string]float64 {
	fields := map[string]float64{}
	file, err := os.Open(path)
	if err != nil {
		return fields
	}
	defer func() { _ = file.Close() }()
	for lines := bufio.NewScanner(file); lines.Scan(); {
		if words := strings.Fields(lines.Text()); len(words) > 1 {
			fields[strings.TrimSuffix(words[0], ":")], _ = strconv.ParseFloat(words[1], 64)
		}
	}
	return fields
}

// peakMiB returns the sum of the peak resident sizes of the live processes. That is an
// upper bound, since the peaks need not coincide and shared pages count in each process.
func (c contender) peakMiB() (sum float64) {
	for _, pid := range c.pids() {
		sum += procFields(fmt.Sprintf("/proc/%d/status", pid))["VmHWM"] / 1024
	}
	return sum
}

// cpuSeconds returns the user and system time of the processes and of their ended children.
func (c contender) cpuSeconds() (sum float64) {
	const ticksPerSecond, firstTime = 100, 11 // utime is the 12th field after the command's name
	for _, pid := range c.pids() {
		stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
		if err != nil {
			continue
		}
		fields := strings.Fields(string(stat[strings.LastIndexByte(string(stat), ')')+1:]))
		for _, field := range fields[firstTime : firstTime+4] {
			ticks, _ := strconv.ParseFloat(field, 64)
			sum += ticks / ticksPerSecond
		}
	}
	return sum
}

// cost is the elapsed time of some work and the CPU time that a server spent on it.
type cost struct{ seconds, cpuSeconds float64 }

// measure runs work and adds its cost to total.
func (c contender) measure(total *cost, work func()) {
	cpu, start := c.cpuSeconds(), time.Now()
	work()
	total.seconds += time.Since(start).Seconds()
	total.cpuSeconds += c.cpuSeconds() - cpu
}

// pgbench runs pgbench without a time limit and returns its output.
func (c contender) pgbench(b *testing.B, args ...string) string {
	output, err := exec.CommandContext(b.Context(), pgtest.Program(b, "pgbench"), append(args, c.url)...).CombinedOutput()
	require.NoError(b, err, "pgbench %q on %s\n%s", args, c.name, output)
	return string(output)
}
