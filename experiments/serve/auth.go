package serve

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"os"
	"path/filepath"

	"github.com/xdg-go/scram"

	"tornpage/engine/pgwire"
)

const scramIterations = 4096 // PostgreSQL's default

// anyUser has the generated password, which is valid for every role. No role has this name.
const anyUser = ""

// admitOnlyOwner keeps other accounts out of a server that was given no password. If the system
// cannot tell who is connecting, it generates a password and returns the libpq password file with it.
func (s *childSpec) admitOnlyOwner(dir *dataDir, identifiesPeers bool) (passfile string, err error) {
	if identifiesPeers {
		s.OwnerUID = new(os.Geteuid())
		return "", nil
	}

	password := rand.Text()
	if s.Auth, err = newAuthenticator(map[string]string{anyUser: password}); err != nil {
		return "", err
	}

	passfile = filepath.Join(dir.path, "pgpass")
	return passfile, os.WriteFile(passfile, []byte("*:*:*:*:"+password+"\n"), 0o600)
}

// authenticator holds SCRAM verifiers. Passwords never leave the supervisor.
type authenticator struct {
	SaltKey string
	Users   map[string]scram.StoredCredentials
}

// newAuthenticator returns nil if there are no passwords.
func newAuthenticator(passwords map[string]string) (*authenticator, error) {
	if len(passwords) == 0 {
		return nil, nil
	}
	a := &authenticator{SaltKey: rand.Text(), Users: map[string]scram.StoredCredentials{}}
	for user, password := range passwords {
		if password == "" {
			return nil, fmt.Errorf("the password of user %s is empty", user)
		}
		client, err := scram.SHA256.NewClient("user", password, "")
		if err != nil { // PostgreSQL's clients use a password as it is if SASLprep rejects it
			client, err = scram.SHA256.NewClientUnprepped("user", password, "")
		}
		if err == nil {
			a.Users[user], err = client.GetStoredCredentialsWithError(a.keyFactors(user))
		}
		if err != nil {
			return nil, fmt.Errorf("password of user %s: %w", user, err)
		}
	}
	return a, nil
}

// keyFactors derives the salt from the name, so that it does not reveal which users exist.
func (a *authenticator) keyFactors(user string) scram.KeyFactors {
	mac := hmac.New(sha256.New, []byte(a.SaltKey))
	mac.Write([]byte(user))
	return scram.KeyFactors{Salt: hex.EncodeToString(mac.Sum(nil)[:16]), Iters: scramIterations}
}

// begin starts an exchange. That of an unknown user fails at its last step, because
// no proof hashes to an empty key.
func (a *authenticator) begin(user string) pgwire.Conversation {
	if _, isGenerated := a.Users[anyUser]; isGenerated && len(a.Users) == 1 {
		user = anyUser
	}
	credentials := a.Users[user]
	credentials.KeyFactors = a.keyFactors(user)
	// The user name inside the exchange is ignored, as in PostgreSQL. NewServer never fails.
	server, _ := scram.SHA256.NewServer(func(string) (scram.StoredCredentials, error) { return credentials, nil })
	return server.NewConversation()
}
