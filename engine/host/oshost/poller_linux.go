package oshost

import (
	"bytes"
	"encoding/binary"
	"errors"
	"net"
	"os"
	"runtime"
	"time"

	"golang.org/x/sys/unix"
)

// poller lets the loop read client sockets itself, so that a request is received,
// executed and answered on one thread. It covers only the common case: a connection
// that ends, or that either side is slow to read, is released to goroutines for good.
type poller struct {
	epoll  int
	wakeup eventFD // interrupts poll
	conns  map[int32]*rawConn
	events [128]unix.EpollEvent
	buf    []byte
	syncer syncThread
	yields yielder
}

// yielder passes a goroutine that waits only in system calls through the Go scheduler
// now and then. Otherwise the runtime takes it for one that hogs its processor after
// 10 ms, and from then on preempts it in every system call.
type yielder struct{ last time.Time }

func (y *yielder) yieldIfDue() {
	if time.Since(y.last) > 7*time.Millisecond {
		runtime.Gosched()
		y.last = time.Now()
	}
}

// eventFD wakes a thread through the kernel, without the Go scheduler's spinning threads.
type eventFD struct{ *os.File }

func newEventFD() (eventFD, error) {
	fd, err := unix.Eventfd(0, unix.EFD_CLOEXEC|unix.EFD_SEMAPHORE)
	return eventFD{os.NewFile(uintptr(fd), "eventfd")}, err
}

var eventIncrement = binary.NativeEndian.AppendUint64(nil, 1)

func (e eventFD) notify() { _, _ = e.Write(eventIncrement) } // fails only after Close

// newPoller returns nil if the system refuses, which leaves all sockets to goroutines.
func newPoller() *poller {
	epoll, err := unix.EpollCreate1(unix.EPOLL_CLOEXEC)
	if err != nil {
		return nil
	}
	wakeup, err1 := newEventFD()
	start, err2 := newEventFD()
	fd := int(wakeup.Fd()) // edge-triggered, so that it need not be read
	err = unix.EpollCtl(epoll, unix.EPOLL_CTL_ADD, fd, &unix.EpollEvent{Events: unix.EPOLLIN | unix.EPOLLET, Fd: int32(fd)})
	if errors.Join(err, err1, err2) != nil {
		_ = errors.Join(wakeup.Close(), start.Close(), unix.Close(epoll))
		return nil
	}
	p := &poller{epoll: epoll, wakeup: wakeup, conns: map[int32]*rawConn{}, buf: make([]byte, readStep),
		syncer: syncThread{start: start, jobs: make(chan func(), 1), done: make(chan struct{})}}
	go p.syncer.run()
	return p
}

// active reports whether the loop must wait in the poller. The poller may be nil.
func (p *poller) active() bool { return p != nil && len(p.conns) > 0 }

func (p *poller) interrupt() { p.wakeup.notify() }

// adopt takes over the socket of a new connection if it can. It closes the net.Conn and
// keeps a duplicate, since Go's own poller would still wake a thread for every request.
func (p *poller) adopt(c *rawConn) bool {
	sock, ok := c.stream.(*net.TCPConn)
	if p == nil || !ok {
		return false
	}
	fd := -1
	if raw, err := sock.SyscallConn(); err == nil {
		_ = raw.Control(func(original uintptr) { fd, _ = unix.FcntlInt(original, unix.F_DUPFD_CLOEXEC, 0) })
	}
	if fd < 0 {
		return false
	}
	if unix.EpollCtl(p.epoll, unix.EPOLL_CTL_ADD, fd, &unix.EpollEvent{Events: unix.EPOLLIN, Fd: int32(fd)}) != nil {
		_ = unix.Close(fd)
		return false
	}
	c.n.drop(c.sock)
	p.conns[int32(fd)] = c
	c.tryWrite = func(b []byte) int {
		written, _ := unix.Write(fd, b)
		return max(written, 0)
	}
	c.stopPolling = func() { p.release(c, fd) }
	return true
}

// release gives a connection back to goroutines. If that fails it keeps its closed
// net.Conn, which they report as a broken connection.
func (p *poller) release(c *rawConn, fd int) {
	_ = unix.EpollCtl(p.epoll, unix.EPOLL_CTL_DEL, fd, nil)
	delete(p.conns, int32(fd))
	file := os.NewFile(uintptr(fd), "client socket")
	if sock, err := net.FileConn(file); err == nil && c.n.keep(sock) {
		c.sock, c.stream = sock, sock
	}
	_ = file.Close()
	c.startReader(nil)
}

// poll waits until a socket is readable, an event is posted or the timeout has passed.
// It then delivers one chunk from each readable socket.
func (p *poller) poll(s *scheduler, timeout time.Duration) {
	p.yields.yieldIfDue()
	if timeout > 0 && !s.in.setInterrupter(p) {
		timeout = 0
	}
	milliseconds := (timeout + time.Millisecond - 1) / time.Millisecond
	n, _ := unix.EpollWait(p.epoll, p.events[:], int(milliseconds)) // after a signal the loop calls again
	s.in.setInterrupter(nil)
	for _, event := range p.events[:max(n, 0)] {
		if c := p.conns[event.Fd]; c != nil {
			s.handle(func() { p.read(c, int(event.Fd)) })
		}
	}
}

func (p *poller) read(c *rawConn, fd int) {
	if c.arrived.exhausted() {
		p.release(c, fd)
		return
	}
	switch n, err := unix.Read(fd, p.buf); {
	case n > 0:
		c.arrived.take(c.n.ctx, n)
		c.take(bytes.Clone(p.buf[:n]))
	case err != unix.EAGAIN && err != unix.EINTR:
		p.release(c, fd) // whose reader sees the end of the stream too
	}
}

// close closes the sockets and waits for a running sync. The poller may be nil.
func (p *poller) close() {
	if p == nil {
		return
	}
	for fd := range p.conns {
		_ = unix.Close(int(fd))
	}
	close(p.syncer.jobs)
	p.syncer.start.notify()
	<-p.syncer.done
	_ = errors.Join(p.wakeup.Close(), p.syncer.start.Close(), unix.Close(p.epoll))
}
