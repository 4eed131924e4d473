package calibrate

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/netip"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

const applicationName = "tornpage calibrate"

// libpqOnly has the parameters of libpq that pgx does not know and would send to the server,
// with their environment variables.
var libpqOnly = map[string]string{
	"hostaddr": "PGHOSTADDR", "load_balance_hosts": "PGLOADBALANCEHOSTS", "requirepeer": "PGREQUIREPEER",
	"gssencmode": "PGGSSENCMODE", "requiressl": "PGREQUIRESSL", "sslcrl": "PGSSLCRL", "sslcrldir": "PGSSLCRLDIR",
	"ssl_min_protocol_version": "PGSSLMINPROTOCOLVERSION", "ssl_max_protocol_version": "PGSSLMAXPROTOCOLVERSION",

	// These have no effect: every statement has a deadline, which notices a dead connection.
	"keepalives": "", "keepalives_idle": "", "keepalives_interval": "", "keepalives_count": "", "tcp_user_timeout": "",
	// Nor have these, because calibrate chooses its own kind of session.
	"fallback_application_name": "", "replication": "", "sslcompression": "", "sslkeylogfile": "",
	// These serve ways to log in that pgx lacks. It says so if the server asks for one.
	"gsslib": "", "gssdelegation": "", "scram_client_key": "", "scram_server_key": "",
	"oauth_issuer": "", "oauth_client_id": "", "oauth_client_secret": "", "oauth_scope": "", "oauth_ca_file": "",
}

// libpqOptions holds the values of the parameters in libpqOnly.
type libpqOptions map[string]string

// The parts of a connection string of keywords and values.
const (
	keyword     = `[^=]*=[\s\v]*`
	quotedValue = `'(\\.|[^\\'])*'`
	plainValue  = `(\\.|[^\\'\s\v])(\\.|[^\\\s\v])*[\s\v]`
)

var (
	databaseName = regexp.MustCompile(`^[\pL\pN_-]+$`)
	// endsWithoutValue matches from the start, because a value such as YQ== also looks like a keyword.
	endsWithoutValue = regexp.MustCompile(`(?s)^(` + keyword + `(` + quotedValue + `|` + plainValue + `))*` + keyword + `$`)
)

// parseConnection reads what psql accepts: a URL, keywords and values, or the name of a database.
// The PG* variables, the service file and the password file supply what it leaves out.
func parseConnection(address string) (*pgconn.Config, error) {
	if databaseName.MatchString(address) {
		address = "dbname=" + address
	}

	// Without a host, hostaddr also names the server for TLS and the password file. The first
	// pass has one port, because pgx would match a list of ports with the default host.
	config, options, err := splitOptions(withParameter(address, "port", "5432"))
	if err != nil {
		return nil, err
	}
	hosts := hostsOf(config)
	hasDefaultHost := len(hosts) == 1 && (isSocket(config.Host) || config.Host == "localhost" && strings.Contains(options["hostaddr"], ","))
	if options["hostaddr"] != "" && hasDefaultHost {
		address = withParameter(address, "host", options["hostaddr"])
	}
	if config, options, err = splitOptions(address); err != nil {
		return nil, err
	}

	if err := options.apply(config); err != nil {
		return nil, &refusal{err.Error(), "correct that parameter in the connection string or its PG* variable"}
	}
	config.RuntimeParams["application_name"] = applicationName
	config.RuntimeParams["client_encoding"] = "UTF8"
	return config, nil
}

// splitOptions parses a connection string with pgx, and takes out the parameters that it does not know.
func splitOptions(address string) (*pgconn.Config, libpqOptions, error) {
	config, err := pgx.ParseConfig(address)
	if err != nil {
		// The error would repeat the string, and cannot hide a password in one that is malformed.
		return nil, nil, &refusal{"the connection string cannot be parsed, or names a file that cannot be read",
			"use postgres://USER@HOST/DATABASE, and put the password in ~/.pgpass"}
	}

	options := libpqOptions{}
	for name, variable := range libpqOnly {
		value, given := config.RuntimeParams[name]
		if !given {
			value = os.Getenv(variable)
		}
		options[name] = value
		delete(config.RuntimeParams, name)
	}
	return &config.Config, options, nil
}

// withParameter returns a connection string in which a parameter has another value.
func withParameter(address, name, value string) string {
	if !strings.HasPrefix(address, "postgres://") && !strings.HasPrefix(address, "postgresql://") {
		if endsWithoutValue.MatchString(address) { // an empty value would swallow what follows
			address += "''"
		}
		return fmt.Sprintf("%s %s='%s'", address, name, strings.NewReplacer(`\`, `\\`, `'`, `\'`).Replace(value))
	}

	// A password may contain a question mark.
	afterLogin := address[strings.IndexByte(address, '/')+len("//"):]
	if i := strings.IndexAny(afterLogin, "@/"); i >= 0 {
		afterLogin = afterLogin[i:]
	}
	separator := "?"
	if strings.HasSuffix(address, "?") || strings.HasSuffix(address, "&") {
		separator = ""
	} else if strings.Contains(afterLogin, "?") {
		separator = "&"
	}
	return address + separator + name + "=" + url.QueryEscape(value)
}

func isSocket(host string) bool {
	network, _ := pgconn.NetworkAddress(host, 0)
	return network == "unix"
}

// hostsOf groups the connection attempts by host. With sslmode allow or prefer, a host has one with TLS and one without.
func hostsOf(c *pgconn.Config) (hosts [][]*pgconn.FallbackConfig) {
	attempts := append([]*pgconn.FallbackConfig{{Host: c.Host, Port: c.Port, TLSConfig: c.TLSConfig}}, c.Fallbacks...)
	for len(attempts) > 0 {
		n := 1
		if len(attempts) > 1 && attempts[0].Host == attempts[1].Host && (attempts[0].TLSConfig == nil) != (attempts[1].TLSConfig == nil) {
			n = 2
		}
		hosts, attempts = append(hosts, attempts[:n]), attempts[n:]
	}
	return hosts
}

// apply gives the options the effect that they have in libpq. One that protects the
// connection is never ignored: it is enforced, or refused.
func (o libpqOptions) apply(c *pgconn.Config) error {
	if mode := o["gssencmode"]; mode != "" && mode != "disable" && mode != "prefer" {
		return fmt.Errorf("gssencmode=%s is not supported; use gssencmode=disable with sslmode=require", mode)
	}

	hosts := hostsOf(c)
	if err := o.setAddresses(hosts); err != nil {
		return err
	}
	if o["load_balance_hosts"] == "random" {
		rand.Shuffle(len(hosts), func(i, j int) { hosts[i], hosts[j] = hosts[j], hosts[i] })
	}

	var attempts []*pgconn.FallbackConfig
	for _, attempt := range slices.Concat(hosts...) {
		if attempt.TLSConfig != nil {
			if err := o.restrictTLS(attempt.TLSConfig); err != nil {
				return err
			}
		} else if o["requiressl"] == "1" && !isSocket(attempt.Host) {
			continue
		}
		attempts = append(attempts, attempt)
	}
	if len(attempts) == 0 {
		return errors.New("requiressl=1 contradicts sslmode=disable")
	}
	c.Host, c.Port, c.TLSConfig, c.Fallbacks = attempts[0].Host, attempts[0].Port, attempts[0].TLSConfig, attempts[1:]

	if o["requirepeer"] != "" {
		c.DialFunc = requirePeer(c.DialFunc, o["requirepeer"])
	}
	return nil
}

// setAddresses applies hostaddr. The host names stay in the TLS configurations, to verify certificates.
func (o libpqOptions) setAddresses(hosts [][]*pgconn.FallbackConfig) error {
	if o["hostaddr"] == "" {
		return nil
	}
	addresses := strings.Split(o["hostaddr"], ",")
	if len(addresses) != len(hosts) {
		return fmt.Errorf("hostaddr and host list different numbers of servers: %d and %d", len(addresses), len(hosts))
	}

	for i, address := range addresses {
		if address == "" {
			continue
		}
		if _, err := netip.ParseAddr(address); err != nil {
			return fmt.Errorf("hostaddr %q is not a numeric IP address", address)
		}
		if isSocket(hosts[i][0].Host) { // pgx has not applied sslmode to it
			return fmt.Errorf("hostaddr %s needs a host name, not the directory of a socket", address)
		}
		for _, attempt := range hosts[i] {
			attempt.Host = address
		}
	}
	return nil
}

// requirePeer makes connections to a Unix socket fail unless the server runs as an operating system user.
func requirePeer(dial pgconn.DialFunc, name string) pgconn.DialFunc {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := dial(ctx, network, address)
		socket, isUnix := conn.(*net.UnixConn)
		if err != nil || !isUnix {
			return conn, err
		}

		peer, err := peerUser(socket)
		if err == nil && peer != name {
			err = fmt.Errorf("the server runs as %q", peer)
		}
		if err != nil {
			_ = conn.Close()
			return nil, fmt.Errorf("requirepeer=%s: %w", name, err)
		}
		return conn, nil
	}
}
