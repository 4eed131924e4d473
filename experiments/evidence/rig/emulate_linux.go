package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// emulateCommand is the first argument of a helper process:
//
//	emulate disk DIR SYNC_MS MBPS IOPS READ_MS
//	emulate link PORT DELAY_MS
//
// A helper prints one line when it is ready, answers each line of its input with one
// line, and exits at the end of its input. Each has a process of its own, so that the
// sleeping threads of one cannot delay another.
const emulateCommand = "emulate"

func emulate(args []string) error {
	var numbers []float64
	for _, arg := range args[min(2, len(args)):] {
		n, err := strconv.ParseFloat(arg, 64)
		if err != nil {
			return err
		}
		numbers = append(numbers, n)
	}
	switch {
	case len(args) == 6 && args[0] == "disk":
		return serveDisk(args[1], &disk{
			syncTime: milliseconds(numbers[0]), bytesPerSecond: numbers[1] * 1e6, iops: numbers[2], readTime: milliseconds(numbers[3]),
		})
	case len(args) == 3 && args[0] == "link":
		return serveLink(args[1], milliseconds(numbers[0]))
	}
	return errors.New("emulate is used only by the rig itself")
}

func milliseconds(n float64) time.Duration { return time.Duration(n * float64(time.Millisecond)) }

// helper is the rig's end of a helper process.
type helper struct {
	requests io.WriteCloser
	answers  *bufio.Reader
}

// startHelper starts a helper process and returns its first line.
func startHelper(undo *cleanup, args ...string) (*helper, string, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, "", err
	}
	cmd := command(context.Background(), nil, self, append([]string{emulateCommand}, args...)...)
	cmd.Stderr = os.Stderr
	requests, inErr := cmd.StdinPipe()
	answers, outErr := cmd.StdoutPipe()
	if err := errors.Join(inErr, outErr); err != nil {
		return nil, "", err
	}
	if err := cmd.Start(); err != nil {
		return nil, "", err
	}
	undo.push(func() error { return errors.Join(requests.Close(), cmd.Wait()) })
	h := &helper{requests, bufio.NewReader(answers)}
	ready, err := h.answer()
	return h, ready, err
}

func (h *helper) ask(request string) (string, error) {
	if _, err := fmt.Fprintln(h.requests, request); err != nil {
		return "", err
	}
	return h.answer()
}

func (h *helper) answer() (string, error) {
	line, err := h.answers.ReadString('\n')
	if err != nil {
		return "", fmt.Errorf("the emulator ended unexpectedly: %w", err)
	}
	return strings.TrimSpace(line), nil
}

// sleepUntil avoids Go's timers, which round short waits up to a millisecond.
func sleepUntil(end time.Time) {
	for left := time.Until(end); left > 0; left = time.Until(end) {
		wait := syscall.NsecToTimespec(int64(left))
		_ = syscall.Nanosleep(&wait, nil) // after a signal the loop sleeps for the rest
	}
}

// serveLink prints a port, and forwards its connections to targetPort on loopback with a
// delay in each direction.
func serveLink(targetPort string, delay time.Duration) error {
	listener, err := net.Listen("tcp", loopback+":0")
	if err != nil {
		return err
	}
	go func() {
		for {
			near, err := listener.Accept()
			if err != nil {
				return
			}
			far, err := net.Dial("tcp", net.JoinHostPort(loopback, targetPort))
			if err != nil {
				near.Close()
				continue
			}
			go forward(near, far, delay)
			go forward(far, near, delay)
		}
	}()
	fmt.Println(portOf(listener))
	_, err = io.Copy(io.Discard, os.Stdin)
	return err
}

// forward copies bytes, each after the delay. Bytes in flight do not hold up later ones.
func forward(from io.Reader, to io.WriteCloser, delay time.Duration) {
	type segment struct {
		data []byte
		due  time.Time
	}
	queue := make(chan segment, 4096)
	defer close(queue)
	go func() {
		defer to.Close()
		for s := range queue {
			sleepUntil(s.due)
			_, _ = to.Write(s.data) // the opposite direction notices a broken connection
		}
	}()
	buffer := make([]byte, 256<<10)
	for {
		n, err := from.Read(buffer)
		if err != nil {
			return
		}
		queue <- segment{slices.Clone(buffer[:n]), time.Now().Add(delay)}
	}
}
