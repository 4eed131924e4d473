package serve

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"log"
	"net"
	"os"
	"os/signal"
	"runtime"
	"slices"
	"sync/atomic"
	"syscall"
	"time"

	"tornpage/engine/db"
	"tornpage/engine/encrypt"
	"tornpage/engine/host"
	"tornpage/engine/host/oshost"
	"tornpage/engine/pgwire"
	"tornpage/engine/sql"
	"tornpage/experiments/dbrun/osproc"
	"tornpage/experiments/scenario"
	"tornpage/sim"
)

const (
	childEnv = "TORNPAGE_SERVE_NODE" // the name of the node that a child runs
	socketFD = 3                     // the clients' socket; the directory's lock is next
	// rolePoll is how often a writer checks whether it has started or stopped serving.
	rolePoll = 50 * time.Millisecond
)

// A child prints one of these lines when it begins to accept sessions.
const writerReady, replicaReady = "writer", "replica"

// childSpec is what a child reads from its standard input.
type childSpec struct {
	Design         designSpec
	Deployment     oshost.Config
	Sockets        socketDir
	MaxConnections int
	Defaults       map[string]string // of sessions
	Auth           *authenticator
	OwnerUID       *int // the only account that may connect; set if Auth is nil
	TLS            *tlsSpec
}

// Child runs a node and returns its exit code if this program was started by Run.
// Otherwise it does nothing and handled is false.
func Child() (handled bool, exitCode int) {
	n := &node{name: os.Getenv(childEnv)}
	if n.name == "" {
		return false, 0
	}
	log.SetFlags(log.LstdFlags | log.Lmicroseconds)
	err := n.run()
	if err != nil {
		log.Print(err)
	}
	return true, oshost.ExitCode(err)
}

// node is one boot of a child.
type node struct {
	childSpec
	name   string
	env    *scenario.Env
	server *pgwire.Server // nil unless it is a writer
	// replica is nil unless it is a replica. The goroutines that accept connections read it.
	replica atomic.Pointer[pgwire.Server]
}

func (n *node) run() error {
	if err := json.NewDecoder(os.Stdin).Decode(&n.childSpec); err != nil {
		return fmt.Errorf("reading the supervisor's instructions: %w", err)
	}
	osproc.ExitWithParent()
	stop := make(chan os.Signal, 1)
	signal.Notify(stop, syscall.SIGTERM, os.Interrupt)
	process, err := n.start()
	if err != nil {
		return err
	}
	log.Printf("started as process %d, boot %d", os.Getpid(), process.Boot())
	select {
	case <-process.Done():
	case <-stop:
		process.Go("shutdown", func() {
			n.shutDown()
			process.Kill()
		})
	}
	if end := process.Wait(); end.Kind != oshost.Killed {
		return &oshost.Ended{Process: n.name, Boot: process.Boot(), End: end}
	}
	log.Print("shut down")
	return nil
}

func (n *node) start() (*oshost.Process, error) {
	env, world, err := n.Design.build()
	if err != nil {
		return nil, err
	}
	n.env = env
	env.OnServe(n.serveSQL)
	env.OnReplica = n.serveReplica
	logLine := func(line string) { log.Print(line) }
	options := oshost.Options{Log: logLine, Warn: logLine}
	if slices.Contains(env.Endpoints.Proxies, n.name) {
		runtime.GOMAXPROCS(1) // passing a request between threads costs as much as a cache hit
	}
	options.PollClients = len(world.Hosts) == 1
	tuneRuntime(options.PollClients, env.Settings.Compute.Pool.Frames)
	if options.Raw, err = n.rawListeners(); err != nil {
		return nil, err
	}
	self := world.Hosts[slices.IndexFunc(world.Hosts, func(h sim.Host) bool { return h.Name == n.name })]
	return oshost.Start(n.Deployment, n.name, options, func(m host.Machine) {
		if key := n.Design.DataKey; key != nil {
			m = encrypt.Attach(m, encrypt.Config{Key: *key})
		}
		self.Boot(m)
	})
}

// rawListeners returns the sockets on which the node may get SQL clients.
func (n *node) rawListeners() (raw map[host.Port]oshost.RawListener, err error) {
	raw = map[host.Port]oshost.RawListener{}
	if proxies := n.env.Endpoints.Proxies; len(proxies) == 0 || slices.Contains(proxies, n.name) {
		raw[pgwire.Port], err = n.listener()
	}
	if err == nil && n.env.Endpoints.Replica != "" {
		raw[pgwire.ReplicaPort], err = n.replicaListener()
	}
	return raw, err
}

func (n *node) listener() (l oshost.RawListener, err error) {
	file := os.NewFile(socketFD, "client socket")
	defer func() { _ = file.Close() }()
	socket, err := net.FileListener(file)
	if err != nil {
		return l, err
	}
	l.Socket = socket.(*net.TCPListener)
	gate, err := n.newGate()
	l.Handshake = gate.handshake
	return l, err
}

func (n *node) sqlConfig() pgwire.Config {
	cfg := pgwire.Config{MaxConnections: n.MaxConnections, SharedCatalog: n.env.Endpoints.SharedCatalog,
		AsyncCommit: n.env.Settings.AsyncCommit, CommitLevel: string(n.env.CommitLevel()),
		MemoryLimit: sqlMemoryLimit(n.env.Settings.Compute.Pool.Frames),
		FillSecret:  func(key []byte) { _, _ = rand.Read(key) }, SessionDefaults: n.Defaults}
	if n.Auth != nil {
		cfg.Authenticate = n.Auth.begin
	}
	return cfg
}

// serveSQL accepts clients for as long as the backend serves. At other times they
// wait in the socket's queue for the next writer.
func (n *node) serveSQL(m host.Machine, backend db.Backend) {
	cfg := n.sqlConfig()
	if ends := n.env.Endpoints; ends.Branches != nil && len(ends.Proxies) == 0 { // the cache knows only one database
		cfg.Branches = ends.Branches(m)
	}

	m.Go("SQL listener", func() {
		for !backend.Serving() {
			m.Sleep(rolePoll)
		}
		if n.env.Endpoints.Replica != "" {
			createCatalog(m, backend)
		}
		server := pgwire.Serve(m, pgwire.Port, backend, cfg)
		n.server = server
		log.Print("ready to accept connections")
		fmt.Println(writerReady)
		for backend.Serving() {
			m.Sleep(rolePoll)
		}
		if n.server == server {
			n.server = nil
			m.Listen(pgwire.Port, nil)
		}
		server.Shutdown()
	})
}

// createCatalog opens a session, which creates the catalog of a new database. A replica cannot do that for its clients.
func createCatalog(m host.Machine, backend db.Backend) {
	engine := sql.NewEngine(m, sql.Config{Connect: sql.Local(backend)})
	if session, err := engine.NewSession(Superuser, nil); err == nil { // a client would get the same error
		session.Close()
	}
}

func (n *node) shutDown() {
	if replica := n.replica.Swap(nil); replica != nil {
		replica.Shutdown()
	}
	if n.server == nil {
		return
	}
	n.server.Shutdown()
	if n.env.Checkpoint != nil {
		n.env.Checkpoint()
	}
}
