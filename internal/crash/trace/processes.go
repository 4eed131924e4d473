//go:build linux && (amd64 || arm64)

package trace

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync"

	"golang.org/x/sys/unix"

	"tornpage/internal/crash"
)

// processes knows the workload's processes that have made a call of interest.
type processes struct {
	byThread map[int]*process
	programs int          // counts the values of process.program
	numbers  map[int]int  // by process ID: counts processes in the order of their first operation
	writers  map[int]bool // the processes that changed the directory, and their ancestors
}

func newProcesses() processes {
	return processes{byThread: map[int]*process{}, numbers: map[int]int{}, writers: map[int]bool{}}
}

// process is one program that a process runs. An exec ends it.
type process struct {
	pid     int
	program int
	name    string
	label   func() string // such as "git[3]"; unlike a process ID, it is the same in every run
}

// status holds fields of /proc/TID/status.
type status struct {
	name                 string
	pid, parent, filters int
}

// readStatus returns the zero status if the thread is gone.
func readStatus(tid int) (s status) {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", tid))
	numbers := map[string]*int{"Tgid": &s.pid, "PPid": &s.parent, "Seccomp_filters": &s.filters}
	for line := range strings.Lines(string(text)) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), ":\t")
		if key == "Name" {
			s.name = crash.Name(value).String()
		} else if number := numbers[key]; number != nil {
			*number, _ = strconv.Atoi(value)
		}
	}
	return s
}

func (ps *processes) processOf(tid int) *process {
	if p := ps.byThread[tid]; p != nil {
		return p
	}
	s := readStatus(tid)
	if s.pid != tid && s.pid != 0 {
		ps.byThread[tid] = ps.processOf(s.pid)
		return ps.byThread[tid]
	}
	ps.programs++
	p := &process{pid: tid, program: ps.programs, name: s.name}
	p.label = sync.OnceValue(func() string {
		if ps.numbers[tid] == 0 {
			ps.numbers[tid] = len(ps.numbers) + 1
		}
		return fmt.Sprintf("%s[%d]", s.name, ps.numbers[tid])
	})
	ps.byThread[tid] = p
	return p
}

// markWriter notes that a thread changes the tested directory.
func (r *recorder) markWriter(tid int) {
	for pid := r.processOf(tid).pid; r.threads[pid] && !r.writers[pid]; pid = readStatus(pid).parent {
		r.writers[pid] = true
	}
}

// liveThread returns a thread through which a process's mappings can be read, or 0. The leader
// has none once it has exited, although the other threads go on.
func (r *recorder) liveThread(pid int) int {
	hasMemory := func(tid int) bool {
		_, err := os.Readlink(fmt.Sprintf("/proc/%d/exe", tid))
		return err == nil
	}
	if !r.threads[pid] {
		return 0
	} else if hasMemory(pid) {
		return pid
	}
	tasks, _ := os.ReadDir(fmt.Sprintf("/proc/%d/task", pid))
	for _, task := range tasks {
		if tid, _ := strconv.Atoi(task.Name()); hasMemory(tid) {
			return tid
		}
	}
	return 0
}

func (r *recorder) programReplaced(pid int) {
	delete(r.byThread, pid)
	r.actorReplaced(pid)
	if s := r.spaces[pid]; s != nil {
		s.stopTracking()
		s.tracking = tracking{}
		r.refreshViews(s)
	}
}

func (r *recorder) threadStarted(tid int) {
	r.actorStarted(tid)
	r.inheritMappings(tid)
}

func (r *recorder) threadEnded(tid int) {
	delete(r.byThread, tid)
	r.actorEnded(tid)
}

// copyDescriptor returns a descriptor of this process for an open file description of another. It needs Linux 5.6.
func copyDescriptor(pid, fd int) (int, error) {
	process, err := unix.PidfdOpen(pid, 0)
	if err != nil {
		return -1, err
	}
	defer unix.Close(process)
	return unix.PidfdGetfd(process, fd, 0)
}
