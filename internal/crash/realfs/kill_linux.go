package realfs

import (
	"errors"
	"fmt"
	"math"
	"os"
	"os/exec"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// victimName is argv[0] of the process that is killed in a write. Its arguments are a directory,
// a script that ends with that write, and the delay of the kill.
const victimName = "realfs-victim"

func init() {
	if len(os.Args) == 4 && os.Args[0] == victimName {
		script := ParseScript(os.Args[2])
		delay, _ := time.ParseDuration(os.Args[3]) // killDuringLastStep has formatted it
		fmt.Println(dieInWrite(os.Args[1], script[len(script)-1], delay))
		os.Exit(1)
	}
}

// captureKills kills a process in each write of each script, and returns a case for each write.
func (c *capturer) captureKills(empty blocks, scripts []Script) (cases []Case, err error) {
	if err := c.show(empty, nil, false); err != nil {
		return nil, err
	}

	err = c.whileMounted(0, func() error {
		for _, script := range scripts {
			for i, step := range script {
				if !step.IsWrite() {
					continue
				}

				state, err := c.killDuringLastStep(c.dir(0), script[:i+1])
				if err != nil {
					return fmt.Errorf("%v: %w", script[:i+1], err)
				}
				seen := []Observation{{Done: i, Running: true, State: state}}
				cases = append(cases, Case{FileSystem: c.fileSystem, IsKill: true, Script: script[:i+1], Observations: seen})
			}
		}
		return nil
	})
	return cases, err
}

// killDuringLastStep runs a script in a new directory, describes what the kill has left, and removes that.
func (c *capturer) killDuringLastStep(dir string, script Script) (state string, err error) {
	if err := c.setUp(dir); err != nil {
		return "", err
	}
	times, last := startTimeline(), len(script)-1
	for _, step := range script[:last] {
		if err := runStep(dir, step); err != nil {
			return "", err
		}
		times.endStep(step.Fill)
	}

	// How long a write takes depends on the machine, so the delays cover 1 to 256 microseconds.
	delay := time.Duration(math.Exp2(8*c.random.Float64()) * float64(time.Microsecond))
	victim := &exec.Cmd{Path: "/proc/self/exe", Args: []string{victimName, dir, script.String(), delay.String()}}
	output, err := victim.CombinedOutput()
	if victim.ProcessState == nil || victim.ProcessState.Sys().(syscall.WaitStatus).Signal() != unix.SIGKILL {
		return "", fmt.Errorf("the process was not killed: %w: %s", err, output)
	}
	times.endStep(script[last].Fill)

	files, err := readFiles(os.DirFS(dir), ".", times)
	return Describe(files), errors.Join(err, os.RemoveAll(dir))
}

// dieInWrite makes a write, and lets a timer send SIGKILL after a delay from its start. Another process
// could not aim at a call that takes microseconds. It returns only after an error.
func dieInWrite(dir string, s Step, delay time.Duration) error {
	fd, openErr := openFor(dir, s)
	data, mapErr := mapData(s)
	if err := errors.Join(openErr, mapErr); err != nil {
		return err
	}

	var timer int32
	event := [16]int32{2: int32(unix.SIGKILL)} // struct sigevent, with SIGEV_SIGNAL
	_, _, errno := unix.RawSyscall(unix.SYS_TIMER_CREATE, unix.CLOCK_MONOTONIC, uintptr(unsafe.Pointer(&event)), uintptr(unsafe.Pointer(&timer)))
	if errno != 0 {
		return errno
	}

	expiry := unix.ItimerSpec{Value: unix.NsecToTimespec(delay.Nanoseconds())}
	if _, _, errno := unix.RawSyscall6(unix.SYS_TIMER_SETTIME, uintptr(timer), 0, uintptr(unsafe.Pointer(&expiry)), 0, 0, 0); errno != 0 {
		return errno
	}
	if _, err := unix.Pwrite(fd, data, s.Offset); err != nil {
		return err
	}

	time.Sleep(time.Minute)
	return errors.New("the timer did not expire")
}
