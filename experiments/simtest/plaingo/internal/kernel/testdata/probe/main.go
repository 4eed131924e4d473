// Command probe exercises the simulated kernel. Its first argument names what to do.
package main

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/signal"
	"runtime"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

var probes = map[string]func(){
	"files": files, "locks": locks, "mappings": mappings, "tcp": tcp, "udp": udp,
	"remapping": remapping, "direct": directIO, "unix": unixSockets, "reuseport": reusePort, "epoll": eventLoop,
	"inotify": fileEvents, "process": process, "random-files": randomFiles, "random-sockets": randomSockets,

	"crash": crash, "serve": serve, "dial": dial, "hold": holdConnection, "await": awaitPeer,
	"full": fullDisk, "eio": failingWrite, "identities": identities, "replace": replaceDirectory,
	"storm": retryStorm, "busy": busyLoop, "leak": leak, "fill": fillDisk, "hang": sleepForReal, "sites": visitSites,
	"timers": selectTimers,

	"mapped-keys": func() { // looks up as many mapped addresses as its argument has bytes, and prints a map's order
		memory, _ := unix.Mmap(-1, 0, 4096, unix.PROT_READ, unix.MAP_PRIVATE|unix.MAP_ANON)
		keys := map[*byte]int{new(byte): 0}
		for i := range os.Args[2] {
			delete(keys, &memory[i])
		}
		for i := range 100 {
			keys[new(byte)] = i
		}
		for _, i := range keys {
			fmt.Println(i)
		}
	},
	"race": func() {
		var mu sync.Mutex
		var wg sync.WaitGroup
		count := 0
		for range 3 {
			wg.Go(func() {
				mu.Lock()
				seen := count
				mu.Unlock()
				mu.Lock()
				count = seen + 1
				mu.Unlock()
			})
		}
		wg.Wait()
		fmt.Println(count)
	},
	"clock": func() {
		start := time.Now()
		time.Sleep(2 * time.Second)
		fmt.Println(time.Since(start).Round(time.Second), time.Now().Round(0).Sub(start.Round(0)).Round(time.Second))
	},
	"signal": func() {
		c := make(chan os.Signal, 1)
		signal.Notify(c, syscall.SIGTERM)
		fmt.Println("got", <-c)
		signal.Stop(c)
		time.Sleep(time.Hour)
	},
	"raise": func() { // as etcd ends after its shutdown
		var defaultAction [4]uint64
		syscall.Syscall6(syscall.SYS_RT_SIGACTION, uintptr(syscall.SIGTERM), uintptr(unsafe.Pointer(&defaultAction)), 0, 8, 0, 0)
		syscall.Kill(os.Getpid(), syscall.SIGTERM)
	},
	"poll": func() {
		var done atomic.Bool
		time.AfterFunc(10*time.Millisecond, func() { done.Store(true) })
		for !done.Load() {
			runtime.Gosched()
		}
	},
	"spin": func() {
		var done atomic.Bool
		time.AfterFunc(time.Millisecond, func() { done.Store(true) })
		for !done.Load() {
		}
	},
	"deadlock": func() {
		var mu sync.Mutex
		mu.Lock()
		go func() { mu.Lock() }()
		select {}
	},
	"panic": func() {
		println("printed by the runtime")
		fmt.Println("last words")
		var m map[int]int
		m[0] = 1
	},
	"unsupported": func() { show("memfd_create", second(unix.MemfdCreate("name", 0))) },
	"exec":        func() { os.StartProcess("/missing", nil, &os.ProcAttr{}) },
	"address": func() { // depends on where the kernel maps memory
		go func() {
			b := must(unix.Mmap(-1, 0, 4096, unix.PROT_READ, unix.MAP_ANON|unix.MAP_PRIVATE))
			os.WriteFile("file", fmt.Appendf(nil, "%p", b), 0o600)
		}()
		time.Sleep(time.Second)
	},

	// These try to reach the test's own temporary file and loopback listener.
	"escape": func() {
		show("write", os.WriteFile(os.Args[2], nil, 0o600))
		_, err := net.Dial("tcp", os.Args[3])
		show("dial", err)
	},
	"raw-open":   rawOpen,
	"raw-socket": rawSocket,
}

func main() { probes[os.Args[1]]() }

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// show prints results, and of an error only the number or kind.
func show(what string, results ...any) {
	for i, r := range results {
		var errno syscall.Errno
		if err, _ := r.(error); errors.As(err, &errno) {
			results[i] = errno
		} else if op := (*net.OpError)(nil); errors.As(err, &op) {
			results[i] = op.Err
		}
	}
	fmt.Println(append([]any{what + ":"}, results...)...)
}

// assemblySyscall enters the kernel without package syscall.
func assemblySyscall(trap, a1, a2, a3, a4 uintptr) uintptr

func addressOf(b []byte) uintptr { return uintptr(unsafe.Pointer(&b[0])) }

func second[T any](_ T, err error) error { return err }
