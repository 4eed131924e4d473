package pgwire

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"tornpage/engine/host"
)

const (
	databaseName   = "postgres"
	scramMechanism = "SCRAM-SHA-256"
	startupTimeout = 30 * time.Second // from connecting to the end of authentication
)

// Conversation is the server's side of one SCRAM exchange.
type Conversation interface {
	// Step returns the response to the client's next message.
	Step(message string) (string, error)
	// Valid reports whether the client has proved that it knows the password.
	Valid() bool
}

// handshake authenticates the client and returns its startup parameters.
func (s *session) handshake() (map[string]string, error) {
	pending := s.conn
	defer func() { pending = nil }()
	s.server.m.After(startupTimeout, func() {
		if pending != nil {
			pending.abort(host.ErrTimeout)
		}
	})
	first, err := s.conn.ReadStartup()
	if err != nil {
		return nil, err
	}
	if request, ok := first.(*pgproto3.CancelRequest); ok {
		s.server.cancel(request)
		return nil, host.ErrClosed
	}
	startup := first.(*pgproto3.StartupMessage)
	s.negotiateVersion(startup)
	user := startup.Parameters["user"]
	if user == "" {
		return nil, errorf(codeAuthorization, "no PostgreSQL user name specified in startup packet")
	}
	if err := s.authenticate(user); err != nil {
		return nil, err
	}
	s.conn.Send(&pgproto3.AuthenticationOk{})
	return startup.Parameters, nil
}

// negotiateVersion declines newer minor versions and protocol extensions.
func (s *session) negotiateVersion(startup *pgproto3.StartupMessage) {
	extensions := slices.DeleteFunc(slices.Sorted(maps.Keys(startup.Parameters)), func(name string) bool { return !isExtension(name) })
	if startup.ProtocolVersion != pgproto3.ProtocolVersion30 || len(extensions) > 0 {
		// Despite the field's name, libpq expects the major version in it too.
		s.conn.Send(&pgproto3.NegotiateProtocolVersion{NewestMinorProtocol: pgproto3.ProtocolVersion30, UnrecognizedOptions: extensions})
	}
}

func isExtension(parameter string) bool { return strings.HasPrefix(parameter, "_pq_.") }

func (s *session) authenticate(user string) error {
	if s.server.cfg.Authenticate == nil {
		return nil
	}
	scram := s.server.cfg.Authenticate(user)
	var initial pgproto3.SASLInitialResponse
	if err := s.challenge(&pgproto3.AuthenticationSASL{AuthMechanisms: []string{scramMechanism}}, &initial); err != nil {
		return err
	}
	if initial.AuthMechanism != scramMechanism {
		return errorf(codeProtocol, "client selected an invalid SASL authentication mechanism")
	}
	salt, err := scram.Step(string(initial.Data))
	if err != nil {
		return errorf(codeProtocol, "malformed SCRAM message: %q", err)
	}
	var proof pgproto3.SASLResponse
	if err := s.challenge(&pgproto3.AuthenticationSASLContinue{Data: []byte(salt)}, &proof); err != nil {
		return err
	}
	signature, err := scram.Step(string(proof.Data))
	if err != nil || !scram.Valid() {
		s.server.m.Logf("password authentication failed for user %.64q", user)
		return errorf(codePassword, "password authentication failed for user %q", user)
	}
	s.conn.Send(&pgproto3.AuthenticationSASLFinal{Data: []byte(signature)})
	return nil
}

// challenge sends an authentication request and decodes the client's response.
func (s *session) challenge(request pgproto3.BackendMessage, response pgproto3.FrontendMessage) error {
	s.conn.Send(request)
	s.conn.Flush()
	data, err := s.conn.read(1, maxStartup)
	if err != nil {
		return err
	}
	if frame := Frame(data); frame.Type() != 'p' || response.Decode(frame.Body()) != nil {
		return errorf(codeProtocol, "expected a SASL response")
	}
	return nil
}

// open starts the SQL session of an authenticated client.
func (s *session) open(params map[string]string) error {
	settings, err := startupSettings(params, s.server.cfg.SessionDefaults)
	if err != nil {
		return err
	}

	// CREATE DATABASE has truncated a long name in the same way.
	const longestName = 63
	name := cmp.Or(params["database"], params["user"])
	if s.database, err = s.server.acquire(strings.ToValidUTF8(name[:min(len(name), longestName)], "")); err != nil {
		return err
	}
	if s.sql, err = s.database.engine.NewSession(params["user"], settings); err != nil {
		return err
	}
	s.conn.admit = s.admit
	if backend, ok := s.database.backend.(Observable); ok {
		s.observer = backend.Observe(params, s.sql)
	}
	s.server.cfg.FillSecret(s.secret[:])
	s.reportSettings()
	s.conn.Send(&pgproto3.BackendKeyData{ProcessID: s.id, SecretKey: s.secret[:]})
	return s.ready()
}

// startupSettings returns the run-time settings in the startup parameters, including
// those that PGOPTIONS passes as "-c name=value" or "--name=value". They override the defaults.
func startupSettings(params, defaults map[string]string) (map[string]string, error) {
	words, settings := splitOptions(params["options"]), map[string]string{}
	maps.Copy(settings, defaults)
	for i := 0; i < len(words); i++ {
		word := words[i]
		if word == "-c" && i+1 < len(words) {
			i++
			word += words[i]
		}
		name, value, ok := strings.Cut(word, "=")
		if !ok || !strings.HasPrefix(name, "-c") && !strings.HasPrefix(name, "--") {
			return nil, errorf(codeSyntax, "invalid startup option %q: expected -c name=value", word)
		}
		settings[strings.ToLower(strings.ReplaceAll(name[2:], "-", "_"))] = value
	}
	for _, name := range slices.Sorted(maps.Keys(params)) {
		switch {
		case name == "replication":
			if !slices.Contains([]string{"f", "false", "n", "no", "off", "0"}, strings.ToLower(params[name])) {
				return nil, errorf(codeNotSupported, "replication connections are not supported")
			}
		case name != "user" && name != "database" && name != "options" && !isExtension(name):
			settings[strings.ToLower(name)] = params[name]
		}
	}
	return settings, nil
}

// splitOptions splits at white space, as PostgreSQL does. A backslash escapes the next
// character, and quotes have no special meaning.
func splitOptions(options string) (words []string) {
	var word []byte
	escaped := false
	for _, c := range []byte(options) {
		switch {
		case escaped:
			word, escaped = append(word, c), false
		case c == '\\':
			escaped = true
		case !strings.ContainsRune(" \t\n\v\f\r", rune(c)):
			word = append(word, c)
		case len(word) > 0:
			words, word = append(words, string(word)), nil
		}
	}
	if len(word) > 0 {
		words = append(words, string(word))
	}
	return words
}
