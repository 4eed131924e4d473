package calibrate

import (
	"crypto/ed25519"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"math/big"
	"net"
	"net/url"
	"os"
	"os/user"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// isolate keeps the user's PG* variables and files out of a test.
func isolate(t testing.TB) {
	t.Setenv("HOME", t.TempDir())
	for _, variable := range os.Environ() {
		if name, _, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "PG") {
			t.Setenv(name, "")
			require.NoError(t, os.Unsetenv(name))
		}
	}
}

func TestNoLibpqParameterReachesTheServer(t *testing.T) {
	isolate(t)
	parameters := strings.Fields(`hostaddr=127.0.0.1 connect_timeout=5 client_encoding=auto application_name=a fallback_application_name=b
		keepalives=1 keepalives_idle=5 keepalives_interval=5 keepalives_count=5 tcp_user_timeout=5 replication=false gssencmode=prefer
		sslmode=prefer requiressl=0 sslnegotiation=postgres sslcompression=0 sslkeylogfile=none sslcertmode=allow sslcrl=none sslcrldir=none
		sslsni=1 requirepeer=postgres ssl_min_protocol_version=TLSv1.2 ssl_max_protocol_version=TLSv1.3 min_protocol_version=3.0
		max_protocol_version=3.0 krbsrvname=postgres gsslib=gssapi gssdelegation=0 scram_client_key=a scram_server_key=a passfile=none
		require_auth=scram-sha-256 channel_binding=prefer target_session_attrs=read-write load_balance_hosts=random
		oauth_issuer=a oauth_client_id=a oauth_client_secret=a oauth_scope=a`)
	for _, address := range []string{"postgres://db/shop?" + strings.Join(parameters, "&"), "host=db " + strings.Join(parameters, " ")} {
		config, err := parseConnection(address)
		require.NoError(t, err)
		require.Equal(t, map[string]string{"application_name": applicationName, "client_encoding": "UTF8"}, config.RuntimeParams)
	}
}

func TestConnectionAttempts(t *testing.T) {
	for _, c := range []struct{ variable, address, want string }{
		{"", "host=db hostaddr=127.0.0.2 sslmode=verify-full", "127.0.0.2:5432 TLS db"},
		{"", "hostaddr=127.0.0.2,::1 port=1,2 sslmode=disable", "127.0.0.2:1, ::1:2"},
		{"", "postgres://a:1,b:2/shop?hostaddr=,127.0.0.2", "a:1 TLS a, a:1, 127.0.0.2:2 TLS b, 127.0.0.2:2"},
		{"", "postgres://me:a?b@db:7", "db:7 TLS db, db:7"},
		{"", "host=db sslmode=disable password=", "db:5432"},
		{"PGHOSTADDR=127.0.0.2", "postgres:///shop?sslmode=disable", "127.0.0.2:5432"},
		{"PGHOSTADDR=127.0.0.2", "host=db hostaddr=127.0.0.3 sslmode=disable", "127.0.0.3:5432"},
		{"PGHOST=db", "shop", "db:5432 TLS db, db:5432"},
		{"PGREQUIRESSL=1", "host=db", "db:5432 TLS db"},
		{"PGGSSENCMODE=require", "host=db", "gssencmode=require is not supported; use gssencmode=disable with sslmode=require"},
		{"PGSSLMINPROTOCOLVERSION=3", "host=db", `ssl_min_protocol_version is "3"; expected TLSv1, TLSv1.1, TLSv1.2 or TLSv1.3`},
		{"", "host=a,b hostaddr=127.0.0.2", "hostaddr and host list different numbers of servers: 1 and 2"},
		{"", "host=db hostaddr=db", `hostaddr "db" is not a numeric IP address`},
	} {
		t.Run(c.variable+" "+c.address, func(t *testing.T) {
			isolate(t)
			if name, value, ok := strings.Cut(c.variable, "="); ok {
				t.Setenv(name, value)
			}
			config, err := parseConnection(c.address)
			if err != nil {
				require.EqualError(t, err, c.want)
				return
			}

			var attempts []string
			for _, a := range slices.Concat(hostsOf(config)...) {
				attempt := fmt.Sprint(a.Host, ":", a.Port)
				if a.TLSConfig != nil {
					attempt += " TLS " + a.TLSConfig.ServerName
				}
				attempts = append(attempts, attempt)
			}
			require.Equal(t, c.want, strings.Join(attempts, ", "))
		})
	}
}

// Adding the host that hostaddr stands for must not change the password.
func FuzzPasswordSurvives(f *testing.F) {
	isolate(f)
	for _, password := range []string{"", "YQ==", "a?b", "a&", "a' b=", " YWI=", `a\ b=`, `a\`} {
		f.Add(password)
	}
	f.Fuzz(func(t *testing.T, password string) {
		for _, address := range []string{
			"hostaddr=127.0.0.2 password=" + password, "postgres://?hostaddr=127.0.0.2&password=" + url.QueryEscape(password),
		} {
			want, _, err := splitOptions(address)
			if got, gotErr := parseConnection(address); err == nil && gotErr == nil {
				require.Equal(t, want.Password, got.Password, address)
			}
		}
	})
}

func TestRevokedCertificate(t *testing.T) {
	isolate(t)
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	issue := func(serial int64) *x509.Certificate {
		template := &x509.Certificate{SerialNumber: big.NewInt(serial), KeyUsage: x509.KeyUsageCRLSign, SubjectKeyId: []byte{1}}
		der, err := x509.CreateCertificate(nil, template, template, key.Public(), key)
		require.NoError(t, err)
		certificate, err := x509.ParseCertificate(der)
		require.NoError(t, err)
		return certificate
	}
	write := func(kind string, der []byte) string {
		file := filepath.Join(t.TempDir(), "file.pem")
		require.NoError(t, os.WriteFile(file, pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}), 0o600))
		return file
	}
	valid, revoked := issue(1), issue(2)
	entries := []x509.RevocationListEntry{{SerialNumber: revoked.SerialNumber, RevocationTime: time.Unix(1, 0)}}
	list, err := x509.CreateRevocationList(nil, &x509.RevocationList{Number: big.NewInt(1), RevokedCertificateEntries: entries}, valid, key)
	require.NoError(t, err)
	root, crl := write("CERTIFICATE", valid.Raw), write("X509 CRL", list)

	for _, option := range []string{"sslcrl=" + crl, "sslcrldir=" + filepath.Dir(crl)} {
		config, err := parseConnection("host=db sslmode=verify-full ssl_min_protocol_version=TLSv1.3 sslrootcert=" + root + " " + option)
		require.NoError(t, err)
		require.EqualValues(t, tls.VersionTLS13, config.TLSConfig.MinVersion)
		verify := config.TLSConfig.VerifyConnection
		require.NoError(t, verify(tls.ConnectionState{PeerCertificates: []*x509.Certificate{valid}}))
		require.ErrorContains(t, verify(tls.ConnectionState{PeerCertificates: []*x509.Certificate{revoked}}), "is revoked")
	}
}

func TestRequirePeer(t *testing.T) {
	me, err := user.Current()
	if err != nil || runtime.GOOS != "linux" {
		t.Skip("needs Linux and a user with a name")
	}
	socket := filepath.Join(t.TempDir(), "socket")
	listener, err := net.Listen("unix", socket)
	require.NoError(t, err)
	defer listener.Close()

	conn, err := requirePeer(new(net.Dialer).DialContext, me.Username)(t.Context(), "unix", socket)
	require.NoError(t, err)
	require.NoError(t, conn.Close())
	_, err = requirePeer(new(net.Dialer).DialContext, "someone else")(t.Context(), "unix", socket)
	require.ErrorContains(t, err, "the server runs as")
}
