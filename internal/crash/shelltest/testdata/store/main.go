//go:build linux

// Store is the program, the client and the check of the generated crash tests. It works in
// $TORNPAGE_DIR, and keeps its sockets and scratch files in $WORK.
//
//	store run                   executes the steps in $WORK/steps, and prints the lines of each "ack" with one call
//	store serve unix|tcp        does the same, but replies to one request for each "ack"
//	store request unix|tcp N    sends N requests, and waits for their replies
//	store step WORDS...         executes one step
//	store check PROTOCOL SIZE MISTAKE RECORDS SIDEFILE
//
// If $CLIENT is "quit", each connection ends with QUIT and BYE. If it is "pipeline", there is only one connection.
package main

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"
)

var work, clientKind = os.Getenv("WORK"), os.Getenv("CLIENT")

func must(err error) {
	if err != nil {
		panic(err)
	}
}

func get[T any](value T, err error) T {
	must(err)
	return value
}

func number(text string) int { return get(strconv.Atoi(text)) }

// version returns the data that commit n writes.
func version(n, size int) []byte { return bytes.Repeat([]byte{'a' + byte(n)}, size) }

func main() {
	must(os.Chdir(os.Getenv("TORNPAGE_DIR")))

	switch args := os.Args[2:]; os.Args[1] {
	case "run":
		run(func() {}, func(n string) { fmt.Println(n) })
	case "serve":
		serve(args[0])
	case "request":
		request(args[0], number(args[1]))
	case "step":
		step(args)
	case "check":
		c := checker{size: number(args[1]), mistake: args[2], records: args[3]}
		c.check(args[0], args[4])
	}
}

func run(begin func(), acknowledge func(n string)) {
	for line := range strings.Lines(string(get(os.ReadFile(work + "/steps")))) {
		switch words := strings.Fields(line); words[0] {
		case "begin":
			begin()
		case "ack":
			acknowledge(strings.Join(words[1:], "\n"))
		default:
			step(words)
		}
	}
}

func step(words []string) {
	name := words[1]
	switch words[0] {
	case "create":
		must(get(os.Create(name)).Close())
	case "sync":
		if f, err := os.Open(name); err == nil { // a suggested sync also runs in commits that lack its file
			must(f.Sync())
		}
	case "compact":
		compact(name)
	case "sync-replaced":
		must(replaced.Sync())
	case "rename":
		must(os.Rename(name, words[2]))
	case "remove":
		must(os.Remove(name))
	case "write":
		write(words)
	}
}

// replaced is the file that compact has last replaced.
var replaced *os.File

// compact safely replaces a file by a copy, and keeps the old one open.
func compact(name string) {
	replaced = get(os.Open(name))
	must(os.WriteFile(name+".new", get(io.ReadAll(replaced)), 0o644))

	step([]string{"sync", name + ".new"})
	step([]string{"rename", name + ".new", name})
	step([]string{"sync", "."})
}

// write executes "write FILE OFFSET SIZE VERSION METHOD".
func write(words []string) {
	f := get(os.OpenFile(words[1], os.O_RDWR, 0))
	defer f.Close()
	offset, data := number(words[2]), version(number(words[4]), number(words[3]))

	switch end := offset + len(data); words[5] {
	case "child":
		args := append(append([]string{os.Args[0], "step"}, words[:5]...), "write")
		child := get(syscall.ForkExec(args[0], args, &syscall.ProcAttr{Env: os.Environ(), Files: []uintptr{0, 1, 2}}))
		get(syscall.Wait4(child, nil, 0, nil))
	case "mapping":
		if get(f.Stat()).Size() < int64(end) {
			must(f.Truncate(int64(end)))
		}
		mapped := get(syscall.Mmap(int(f.Fd()), 0, end, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_SHARED))
		copy(mapped[offset:], data)
		must(syscall.Munmap(mapped))
	default:
		get(f.WriteAt(data, int64(offset)))
	}
}

// socket returns a new socket, and the server's address. Package net would double the time of a check.
func socket(network string, port int) (int, syscall.Sockaddr) {
	if network == "unix" {
		return get(syscall.Socket(syscall.AF_UNIX, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)), &syscall.SockaddrUnix{Name: work + "/socket"}
	}
	address := &syscall.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}, Port: port}
	return get(syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)), address
}

func serve(network string) {
	listener, address := socket(network, 0)
	must(syscall.Bind(listener, address))
	must(syscall.Listen(listener, 1))

	port := 0
	if bound, ok := get(syscall.Getsockname(listener)).(*syscall.SockaddrInet4); ok {
		port = bound.Port
	}
	must(os.Symlink(strconv.Itoa(port), work+"/port"))

	var client *os.File
	awaitQuit := func() {
		if client != nil && clientKind == "quit" {
			expectMessage(client, "QUIT")
			get(client.WriteString("BYE"))
		}
	}
	awaitRequest := func() {
		awaitQuit()
		if client == nil || clientKind != "pipeline" {
			fd, _, err := syscall.Accept4(listener, syscall.SOCK_CLOEXEC)
			must(err)
			client = os.NewFile(uintptr(fd), "client")
		}
		expectMessage(client, "COMMIT")
	}

	run(awaitRequest, func(string) { get(client.WriteString("OK")) })
	awaitQuit()
}

func expectMessage(peer *os.File, message string) { get(io.ReadFull(peer, make([]byte, len(message)))) }

func request(network string, count int) {
	port, err := os.Readlink(work + "/port")
	for ; err != nil; port, err = os.Readlink(work + "/port") {
		time.Sleep(time.Millisecond)
	}

	fd, address := socket(network, number(port))
	must(syscall.Connect(fd, address))
	server := os.NewFile(uintptr(fd), "server")
	get(server.WriteString(strings.Repeat("COMMIT", count)))
	expectMessage(server, strings.Repeat("OK", count))
	if clientKind == "quit" {
		get(server.WriteString("QUIT"))
		expectMessage(server, "BYE")
	}
	time.Sleep(get(time.ParseDuration(os.Getenv("LINGER"))))
}

// checker recovers a crash image, and compares it with the acknowledgements.
type checker struct {
	size    int    // of a record
	mistake string // see the constants of the test
	records string // the prefix of the record files' names
}

func fail(format string, args ...any) {
	fmt.Printf(format+"\n", args...)
	os.Exit(1)
}

func (c checker) read(name string) []byte {
	data, err := os.ReadFile(name)
	switch {
	case err != nil && c.mistake == "skips-missing":
		os.Exit(0)
	case c.mistake == "shares-file":
		must(os.WriteFile(work+"/dump.tmp", data, 0o644))
		time.Sleep(time.Millisecond)
		return get(os.ReadFile(work + "/dump.tmp"))
	}
	return data
}

// parse returns the version of the record at an offset, or -1 if the file ends before it.
func (c checker) parse(name string, offset, size int) int {
	data := c.read(name)
	if len(data) <= offset {
		return -1
	}

	n := int(data[offset] - 'a')
	if n > 25 || !bytes.HasPrefix(data[offset:], version(n, size)) {
		if c.mistake == "ignores-failure" {
			os.Exit(0)
		}
		fail("%s is corrupt at offset %d", name, offset)
	}
	return n
}

func (c checker) expect(n int, name string, offset int) {
	if c.parse(name, offset, c.size) != n {
		fail("%s lacks commit %d", name, n)
	}
}

// latest returns the last commit according to a file, which must not be older than the acknowledgements.
func (c checker) latest(name string, size, acked int) int {
	n := c.parse(name, 0, size)
	if n < acked {
		fail("%s has commit %d after %d acknowledgements", name, n, acked)
	}
	return n
}

func (c checker) check(protocol, sideFile string) {
	acked := bytes.Count(get(os.ReadFile(os.Getenv("TORNPAGE_ACKS"))), []byte("\n"))
	if c.mistake == "shares-port" {
		fd, _ := socket("unix", 0)
		must(syscall.Bind(fd, &syscall.SockaddrUnix{Name: "@" + work}))
		time.Sleep(time.Millisecond)
	}

	c.checkSideFile(sideFile, acked)
	switch protocol {
	case "append":
		for n := 1; n <= acked; n++ {
			c.expect(n, "journal", (n-1)*c.size)
		}
	case "replace":
		for _, name := range []string{"accounts", "orders"} {
			if name == "accounts" || c.mistake != "reads-some" {
				c.latest(name, c.size, acked)
			}
		}
	case "index":
		for n := c.latest("index", 1, acked); n > 0 && c.mistake != "reads-some"; n-- {
			c.expect(n, c.records+strconv.Itoa(n), 0)
		}
	case "slots":
		for n := c.latest("heap", 8, acked); n > 0; n-- {
			c.expect(n, "heap", 4096+(n-1)*c.size)
		}
	}
}

// checkSideFile verifies or rebuilds the file that the program keeps besides those of its protocol.
func (c checker) checkSideFile(name string, acked int) {
	if name == "summary" {
		must(os.WriteFile(name, version(acked, 1), 0o644))
	}

	for n := 1; n <= acked && c.mistake != "reads-some"; n++ {
		_, err := os.Stat(name + "/job" + strconv.Itoa(n))
		switch {
		case name == "queue" && err == nil:
			fail("job %d is back", n)
		case (name == "orders.log" || name == "schema" && n == 1) && c.parse(name, n-1, 1) != n:
			fail("%s lacks commit %d", name, n)
		}
	}
}
