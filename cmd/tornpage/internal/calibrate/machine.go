package calibrate

import (
	"bytes"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// machineUse describes the machine of a local server while it was watched.
type machineUse struct {
	cores                   float64
	serverCores, otherCores float64 // mean use
	layout                  string  // a value of disk.layout; "": unknown
	writebackSeconds        float64 // age at which the kernel writes a dirty page; 0: unknown
}

// cpuTicks is the CPU time used since boot, in the kernel's clock ticks.
type cpuTicks struct {
	cores               float64
	all, busy, postgres float64
}

// process is the part of /proc/PID/stat that is needed.
type process struct {
	parent int
	ticks  float64 // with the children that it has waited for
}

func readProcess(proc string, pid int) (p process, ok bool) {
	text, err := os.ReadFile(filepath.Join(proc, strconv.Itoa(pid), "stat"))
	open, end := bytes.IndexByte(text, '('), bytes.LastIndexByte(text, ')') // the name may hold any character
	if err != nil || open < 0 || end < open {
		return p, false
	}
	const parentField, firstTime, lastTime = 1, 11, 14 // ppid, and utime to cstime, counted from after the name
	fields := strings.Fields(string(text[end+1:]))
	if len(fields) <= lastTime {
		return p, false
	}
	p.parent, _ = strconv.Atoi(fields[parentField])
	p.ticks = sumFields(fields[firstTime : lastTime+1])
	return p, true
}

func sumFields(fields []string) (sum float64) {
	for _, field := range fields {
		n, _ := strconv.ParseFloat(field, 64)
		sum += n
	}
	return sum
}

// findPostmaster returns the PID of the postmaster, or 0 if the server does not run on this
// machine. A remote backend's PID may belong to any process here, so the title must match too.
func findPostmaster(proc string, backend int, user string) int {
	p, ok := readProcess(proc, backend)
	title, _ := os.ReadFile(filepath.Join(proc, strconv.Itoa(backend), "cmdline"))
	if !ok || !bytes.HasPrefix(title, []byte("postgres: ")) || !bytes.Contains(title, []byte(" "+user+" ")) {
		return 0
	}
	return p.parent
}

// readTicks returns false if the postmaster is not running here, as after a restart.
func readTicks(proc string, postmaster int) (t cpuTicks, ok bool) {
	own, ok := readProcess(proc, postmaster)
	stat, err := os.ReadFile(filepath.Join(proc, "stat"))
	if !ok || err != nil {
		return t, false
	}
	for line := range strings.Lines(string(stat)) {
		const idle, iowait, steal = 4, 5, 8
		switch fields := strings.Fields(line); {
		case len(fields) > steal && fields[0] == "cpu":
			t.all = sumFields(fields[1 : steal+1])
			t.busy = t.all - sumFields(fields[idle:iowait+1])
		case strings.HasPrefix(line, "cpu"):
			t.cores++
		}
	}
	t.postgres = own.ticks
	entries, _ := os.ReadDir(proc)
	for _, entry := range entries {
		pid, _ := strconv.Atoi(entry.Name())
		if p, ok := readProcess(proc, pid); ok && p.parent == postmaster {
			t.postgres += p.ticks
		}
	}
	return t, true
}

// watchMachine begins to measure CPU use. The function that it returns ends the
// measurement; its result is nil if the server is remote or has restarted.
func watchMachine(proc string, d description, user string) func() *machineUse {
	postmaster := findPostmaster(proc, d.pid, user)
	before, began := readTicks(proc, postmaster)
	return func() *machineUse {
		after, ended := readTicks(proc, postmaster)
		if !began || !ended || after.all <= before.all {
			return nil
		}
		coresPerTick := after.cores / (after.all - before.all)
		server := (after.postgres - before.postgres) * coresPerTick
		others := max((after.busy-before.busy)*coresPerTick-server, 0)
		centiseconds, _ := os.ReadFile(filepath.Join(proc, "sys/vm/dirty_expire_centisecs"))
		return &machineUse{cores: after.cores, serverCores: server, otherCores: others, layout: layoutOf(d.settings["data_directory"]),
			writebackSeconds: sumFields(strings.Fields(string(centiseconds))) / 100}
	}
}
