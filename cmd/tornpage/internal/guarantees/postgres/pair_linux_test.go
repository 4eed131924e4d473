package postgres

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/stretchr/testify/require"

	"tornpage/internal/pgtest"
)

const commonConf = `listen_addresses = '127.0.0.1'
unix_socket_directories = ''
autovacuum = off
wal_keep_size = 256MB
dynamic_shared_memory_type = mmap
wal_retrieve_retry_interval = 100ms
`

// command returns a command that runs as an unprivileged user, as PostgreSQL requires.
func command(dir, program string, args ...string) *exec.Cmd {
	const nobody = 65534
	cmd := exec.Command(program, args...)
	cmd.Dir = dir
	if os.Geteuid() == 0 {
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: nobody}}
	}
	return cmd
}

func mustRun(t *testing.T, cmd *exec.Cmd) string {
	output, err := cmd.CombinedOutput()
	require.NoError(t, err, "%s", output)
	return string(output)
}

// newTemplate returns a directory whose subdirectory "template" is a stopped cluster with the tables of the recipes.
func newTemplate(t *testing.T) (root string) {
	root, err := os.MkdirTemp("", "tornpage-postgres-") // t.TempDir is closed to other users
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, os.RemoveAll(root)) })
	if os.Geteuid() == 0 {
		mustRun(t, exec.Command("chown", "65534", root))
	}

	mustRun(t, command(root, pgtest.Program(t, "initdb"), "-N", "-A", "trust", "-U", "postgres", "--locale=C", "--wal-segsize=1", "template"))
	setup := command(root, pgtest.Program(t, "postgres"), "--single", "-F", "-D", "template", "postgres")
	setup.Stdin = strings.NewReader(fmt.Sprintf(`create table filler (n int)
create table kv as select k, 0 v from generate_series(0, %d) k
alter table kv add primary key (k)
alter database template0 is_template false
alter database template1 is_template false
drop database template0
drop database template1
`, keys-1))
	mustRun(t, setup)
	return root
}

func await(t *testing.T, what string, condition func() bool) {
	t.Helper()
	for deadline := time.Now().Add(time.Minute); !condition(); time.Sleep(2 * time.Millisecond) {
		require.True(t, time.Now().Before(deadline), "timed out waiting for %s", what)
	}
}

// server is a copy of the template with its postmaster.
type server struct {
	t          *testing.T
	dir, port  string
	postmaster *exec.Cmd // nil while the server is down
}

func newServer(t *testing.T, root, name, conf string) *server {
	s := &server{t: t, dir: filepath.Join(root, name), port: pgtest.FreePort(t)}
	mustRun(t, command(root, "cp", "-a", "template", name))
	t.Cleanup(s.destroy)

	conf = commonConf + "port = " + s.port + "\n" + conf
	require.NoError(t, os.WriteFile(filepath.Join(s.dir, "postgresql.auto.conf"), []byte(conf), 0))
	return s
}

// start returns as soon as the server accepts connections.
func (s *server) start() {
	log, err := os.Create(s.dir + ".log")
	require.NoError(s.t, err)
	defer log.Close()

	s.postmaster = command(s.dir, pgtest.Program(s.t, "postgres"), "-D", ".")
	s.postmaster.Stderr = log
	require.NoError(s.t, s.postmaster.Start())

	pid := s.postmaster.Process.Pid
	await(s.t, "the start of "+s.dir, func() bool {
		if state, _ := processStatus(pid); state == "Z" {
			text, _ := os.ReadFile(log.Name())
			s.t.Fatalf("PostgreSQL exited:\n%s", text)
		}
		text, _ := os.ReadFile(filepath.Join(s.dir, "postmaster.pid"))
		words := strings.Fields(string(text))
		return len(words) > 1 && words[0] == strconv.Itoa(pid) && words[len(words)-1] == "ready"
	})
}

// processStatus returns the state of a process, such as "T" for stopped, and its parent.
func processStatus(pid int) (state string, parent int) {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	afterName := string(text[strings.LastIndexByte(string(text), ')')+1:])
	if _, err := fmt.Sscan(afterName, &state, &parent); err != nil {
		return "Z", 0
	}
	return state, parent
}

// signal sends a signal to a process, but only if that is a child of this server's postmaster.
func (s *server) signal(pid int, signal syscall.Signal) {
	if _, parent := processStatus(pid); parent == s.postmaster.Process.Pid {
		syscall.Kill(pid, signal)
	}
}

// kill ends all of the server's processes at one instant. The postmaster only frees its shared memory.
func (s *server) kill() {
	if s.postmaster == nil {
		return
	}
	postmaster := s.postmaster.Process

	// A running postmaster would start new children.
	postmaster.Signal(syscall.SIGSTOP)
	await(s.t, "the postmaster to stop", func() bool {
		state, _ := processStatus(postmaster.Pid)
		return state == "T" || state == "Z"
	})

	var children []int
	entries, _ := os.ReadDir("/proc")
	for _, entry := range entries {
		pid, _ := strconv.Atoi(entry.Name())
		if _, parent := processStatus(pid); parent == postmaster.Pid {
			children = append(children, pid)
		}
	}
	for _, signal := range []syscall.Signal{syscall.SIGSTOP, syscall.SIGKILL} {
		for _, pid := range children {
			s.signal(pid, signal)
		}
	}
	s.stop(syscall.SIGQUIT)
}

func (s *server) stop(signal syscall.Signal) {
	s.postmaster.Process.Signal(signal)
	s.postmaster.Process.Signal(syscall.SIGCONT)
	s.postmaster.Wait()
	s.postmaster = nil
}

// destroy kills the server and deletes its files.
func (s *server) destroy() {
	s.kill()
	require.NoError(s.t, os.RemoveAll(s.dir))
}

// link is a proxy for replication, which can delay or hold back each direction.
type link struct {
	port                 string
	holdWAL, holdReplies atomic.Bool
	delay                atomic.Int64 // nanoseconds
}

func newLink(t *testing.T, primaryPort string) *link {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { listener.Close() })
	l := &link{port: strconv.Itoa(listener.Addr().(*net.TCPAddr).Port)}

	go func() {
		for {
			standby, err := listener.Accept()
			if err != nil {
				return
			}
			primary, err := net.Dial("tcp", "127.0.0.1:"+primaryPort)
			if err != nil {
				standby.Close()
				continue
			}
			go l.forward(t.Context(), primary, standby, &l.holdWAL)
			go l.forward(t.Context(), standby, primary, &l.holdReplies)
		}
	}()
	return l
}

func (l *link) forward(ctx context.Context, from, to net.Conn, hold *atomic.Bool) {
	defer to.Close()
	buffer := make([]byte, 1<<20)
	for ctx.Err() == nil {
		n, err := from.Read(buffer)
		time.Sleep(time.Duration(l.delay.Load()))
		for hold.Load() && ctx.Err() == nil {
			time.Sleep(time.Millisecond)
		}
		if _, writeErr := to.Write(buffer[:n]); err != nil || writeErr != nil {
			return
		}
	}
}

func (l *link) cut() {
	l.holdWAL.Store(true)
	l.holdReplies.Store(true)
}

// pair is a primary and its standby, with the history of their clients.
type pair struct {
	t                        *testing.T
	primary, standby, writer *server
	link                     *link
	onPrimary, onStandby     *session // of client 0

	clock, lastValue atomic.Int64
	mu               sync.Mutex
	history          []*operation
}

func newPair(t *testing.T, root, level string) *pair {
	conf, syncState := "", "async"
	if level != "async" {
		conf, syncState = "synchronous_standby_names = '*'\nsynchronous_commit = "+level+"\n", "sync"
	}

	p := &pair{t: t, primary: newServer(t, root, "primary", conf)}
	p.writer = p.primary
	p.primary.start()

	p.link = newLink(t, p.primary.port)
	p.standby = newServer(t, root, "standby", "primary_conninfo = 'host=127.0.0.1 user=postgres sslmode=disable port="+p.link.port+"'\n")
	mustRun(t, command(p.standby.dir, "touch", "standby.signal"))
	p.standby.start()

	p.onPrimary, p.onStandby = p.connect(p.primary, 0), p.connect(p.standby, 0)
	p.onPrimary.awaitValue("select sync_state from pg_stat_replication where state = 'streaming'", syncState)
	p.awaitOnStandby(p.onPrimary.write(0, time.Minute))
	return p
}

// awaitOnStandby waits until the standby shows a write, and records only the read that does.
func (p *pair) awaitOnStandby(w *write) {
	p.onStandby.awaitValue("select v from kv", strconv.FormatInt(w.value, 10))
	p.onStandby.mustRead()
}

// observer is the number of the client that looks at a server for a recipe.
const observer = 9

func (p *pair) read(s *server) { p.connect(s, observer).mustRead() }

// promote makes the standby the writer, and reads from it.
func (p *pair) promote() {
	p.writer = p.standby
	require.Equal(p.t, "t", p.connect(p.standby, observer).value("select pg_promote()"))
	p.read(p.standby)
}

func (p *pair) record(op *operation) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.history = append(p.history, op)
}

func (p *pair) snapshot() history {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.history)
}

// repeat runs each step in a loop of its own, until it fails or stop is called.
func repeat(steps ...func() error) (stop func()) {
	var stopped atomic.Bool
	var group sync.WaitGroup
	for _, step := range steps {
		group.Go(func() {
			for !stopped.Load() && step() == nil {
			}
		})
	}
	return func() {
		stopped.Store(true)
		group.Wait()
	}
}

// startWorkload starts a writer for each key, and a reader on each of some servers.
// If the standby is among those, each writer also reads it after each commit.
func (p *pair) startWorkload(readFrom ...*server) (stop func()) {
	var steps []func() error
	for key := range keys {
		writer, readBack := p.connect(p.primary, 1+key), func() error { return nil }
		if slices.Contains(readFrom, p.standby) {
			readBack = p.connect(p.standby, 1+key).read
		}
		steps = append(steps, func() error { return errors.Join(<-writer.write(key, 0).done, readBack()) })
	}
	for i, s := range readFrom {
		steps = append(steps, p.connect(s, 1+keys+i).read)
	}
	return repeat(steps...)
}

// session is one connection of a client.
type session struct {
	*pair
	conn      *pgconn.PgConn
	client    int
	onReplica bool
	warning   string // the last one
}

func (p *pair) connect(to *server, client int) *session {
	s := &session{pair: p, client: client, onReplica: to != p.writer}
	config, err := pgconn.ParseConfig("host=127.0.0.1 user=postgres dbname=postgres sslmode=disable port=" + to.port)
	require.NoError(p.t, err)
	config.OnNotice = func(_ *pgconn.PgConn, n *pgconn.Notice) { s.warning = n.Message }

	s.conn, err = pgconn.ConnectConfig(p.t.Context(), config)
	require.NoError(p.t, err)
	socket := s.conn.Conn()
	p.t.Cleanup(func() { socket.Close() })
	return s
}

func (s *session) pid() int { return int(s.conn.PID()) }

// query returns the first column of each row.
func (s *session) query(sql string) (column []string, err error) {
	results, err := s.conn.Exec(context.Background(), sql).ReadAll()
	if err != nil {
		return nil, err
	}
	for _, row := range results[0].Rows {
		column = append(column, string(row[0]))
	}
	return column, nil
}

// value runs a statement that must succeed, and returns its only value, if any.
func (s *session) value(sql string) string {
	column, err := s.query(sql)
	require.NoError(s.t, err)
	return strings.Join(column, " ")
}

func (s *session) awaitValue(sql, want string) {
	await(s.t, sql, func() bool { return slices.Contains(strings.Fields(s.value(sql)), want) })
}

// read reads all keys in one snapshot.
func (s *session) read() error {
	op := &operation{client: s.client, onReplica: s.onReplica, call: s.clock.Add(1)}
	column, err := s.query("select v from kv order by k")
	if err != nil {
		return err
	}

	for key, text := range column {
		if op.values[key], err = strconv.ParseInt(text, 10, 64); err != nil {
			return err
		}
	}
	op.end.Store(s.clock.Add(1))
	s.record(op)
	return nil
}

func (s *session) mustRead() { require.NoError(s.t, s.read()) }

// write is an update, whose commit may still be waiting.
type write struct {
	value int64
	done  chan error // closed after the result
}

// write stores a value above all earlier ones, and waits for the acknowledgement for some time at most.
func (s *session) write(key int, patience time.Duration) *write {
	w := &write{value: s.lastValue.Add(1), done: make(chan error, 1)}
	op := &operation{client: s.client, isWrite: true, call: s.clock.Add(1)}
	op.values[key] = w.value
	s.record(op)

	go func() {
		_, err := s.query(fmt.Sprintf("update kv set v = %d where k = %d", w.value, key))
		if err == nil {
			op.end.Store(s.clock.Add(1))
		}
		w.done <- err
		close(w.done)
	}()

	if patience > 0 {
		select {
		case err := <-w.done:
			require.NoError(s.t, err)
		case <-time.After(patience):
		}
	}
	return w
}
