package serve

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/netip"
	"net/url"
	"strings"

	"tornpage/engine/pgwire"
	"tornpage/experiments/dbrun/osproc"
	"tornpage/experiments/design/cache"
	"tornpage/faults"
)

// Superuser is the user that every data directory has.
const Superuser = "postgres"

// Options describes a server.
type Options struct {
	Design   string
	Settings []faults.KV
	Cache    string // "shmem" or "memcached" adds the query cache
	Data     string // the data directory, created if missing
	// MasterKeyFile encrypts a new data directory, and is needed to open it again.
	MasterKeyFile string
	// SessionDefaults are as in pgwire.Config.
	SessionDefaults map[string]string

	Listen         string // an IP address, "localhost" (the default) or "*"
	Port           uint16 // 0: any free port
	ReaderPort     uint16 // of read-only sessions, if the design has replicas; 0: any free port
	MaxConnections int    // on the writer, and on each replica

	// Passwords are by user. If there are any, every client must authenticate.
	// Otherwise only the account that runs the server can connect.
	Passwords       map[string]string
	PasswordFiles   []string // that Passwords came from; only their permissions are checked
	TLSCert, TLSKey string   // PEM files
	RequireTLS      bool

	// OnEvent is called by the goroutine of Run.
	OnEvent func(Event)

	passfile string // holds the password that Run has generated, if any
}

// EventKind says what an Event reports.
type EventKind string

// The kinds of event.
const (
	Warning   EventKind = "warning"   // Reason is set; comes before any process starts
	Started   EventKind = "started"   // Process, PID and Log are set
	Ready     EventKind = "ready"     // Process accepts connections at URL; repeated after each recovery
	ReadOnly  EventKind = "read-only" // replicas accept connections at URL; comes once, after Ready
	Exited    EventKind = "exited"    // Process, PID, Log and Reason are set
	Restarted EventKind = "restarted" // like Started
	Stopping  EventKind = "stopping"
	Stopped   EventKind = "stopped"
)

// Event is a change in the state of the server.
type Event struct {
	Kind    EventKind `json:"event"`
	Process string    `json:"process,omitempty"`
	PID     int       `json:"pid,omitempty"`
	Log     string    `json:"log,omitempty"`
	Reason  string    `json:"reason,omitempty"`
	URL     string    `json:"url,omitempty"`
}

// OptionError is an error in the Options, as opposed to a failure of the machine.
type OptionError struct{ error }

// Run serves until ctx is done, and returns when all processes have ended.
func Run(ctx context.Context, opt Options) error {
	address, err := opt.address()
	if err != nil {
		return OptionError{err}
	}
	spec, err := opt.newSpec()
	if err != nil {
		return OptionError{err}
	}
	dir, err := openDataDir(opt.Data)
	if err != nil {
		return err
	}
	defer dir.close()
	socket, address, err := listenInheritable(address)
	if err != nil {
		return fmt.Errorf("%w; choose another address or port", err)
	}
	defer func() { _ = socket.Close() }()
	if err := dir.applyManifest(&spec.Design); err != nil {
		return err
	}
	if spec.Auth == nil {
		if opt.passfile, err = spec.admitOnlyOwner(dir, canIdentifyPeers(address)); err != nil {
			return err
		}
	}
	env, world, err := spec.Design.build()
	if err != nil {
		return OptionError{err}
	}
	sockets, err := dir.makeSocketDir(world.Hosts)
	if err != nil {
		return err
	}
	defer sockets.remove()
	spec.Sockets = sockets
	if spec.Deployment, err = osproc.ConfigAt(rand.Uint64(), dir.nodesPath(), world, sockets.address); err != nil {
		return err
	}
	if spec.Design.Cached {
		spec.Deployment.External = map[string]string{cache.MemcachedName: cache.MemcachedAddress(env.Values)}
	}
	s := &supervisor{spec: spec, dir: dir, socket: socket, url: opt.url(address), onEvent: opt.OnEvent}
	for _, h := range world.Hosts {
		s.children = append(s.children, &child{name: h.Name})
	}

	ctx, stopReaders := context.WithCancel(ctx)
	defer stopReaders()
	if env.Endpoints.Replica != "" {
		if err := s.listenForReaders(ctx, opt, address.Addr()); err != nil {
			return err
		}
	} else if opt.ReaderPort != 0 {
		return OptionError{fmt.Errorf("design %s has no replicas here, so it has no reader port", spec.Design.Name)}
	}

	for _, warning := range opt.warnings(env) {
		s.emit(Event{Kind: Warning, Reason: warning})
	}
	return s.run(ctx)
}

// address returns where to listen. Host names are not resolved, so that the rule
// about passwords cannot depend on a name server.
func (o Options) address() (netip.AddrPort, error) {
	aliases := map[string]string{"": "127.0.0.1", "localhost": "127.0.0.1", "*": "::"}
	ip, err := netip.ParseAddr(cmp.Or(aliases[o.Listen], o.Listen))
	if err != nil {
		return netip.AddrPort{}, fmt.Errorf("cannot listen on %q: expected an IP address, localhost or *", o.Listen)
	}
	if !ip.IsLoopback() && o.Passwords[Superuser] == "" {
		return netip.AddrPort{}, fmt.Errorf("%s is not a loopback address, so user %s needs a password: use --password-file", o.Listen, Superuser)
	}
	return netip.AddrPortFrom(ip.Unmap(), o.Port), nil
}

func listenTCP(address netip.AddrPort) (*net.TCPListener, error) {
	network := "tcp"
	if address.Addr().Is4() {
		network = "tcp4" // or 0.0.0.0 would include IPv6
	}
	return net.ListenTCP(network, net.TCPAddrFromAddrPort(address))
}

func (o Options) url(address netip.AddrPort) string {
	u := url.URL{Scheme: "postgres", User: url.User(Superuser), Host: address.String(), Path: "/postgres", RawQuery: "sslmode=disable"}
	if address.Addr().IsUnspecified() {
		u.Host = net.JoinHostPort("localhost", fmt.Sprint(address.Port()))
	}
	if o.TLSCert != "" {
		u.RawQuery = "sslmode=require"
	}
	if o.passfile != "" {
		u.RawQuery += "&passfile=" + strings.ReplaceAll(url.QueryEscape(o.passfile), "+", "%20") // libpq takes "+" literally
	}
	return u.String()
}

// newSpec checks everything that does not depend on the data directory.
func (o Options) newSpec() (s childSpec, err error) {
	if o.Data == "" {
		return s, errors.New("no data directory: use --data DIR")
	}
	if s.MaxConnections = o.MaxConnections; o.MaxConnections < 1 || o.MaxConnections > pgwire.MaxConnections {
		return s, fmt.Errorf("invalid limit of %d connections: expected 1 to %d", o.MaxConnections, pgwire.MaxConnections)
	}
	s.Defaults = o.SessionDefaults
	if s.Design, err = newDesignSpec(o); err != nil {
		return s, err
	}
	if s.Auth, err = newAuthenticator(o.Passwords); err != nil {
		return s, err
	}
	s.TLS, err = loadTLS(o)
	return s, err
}
