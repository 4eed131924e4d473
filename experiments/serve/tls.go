package serve

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"

	"tornpage/internal/textin"
)

// tlsSpec is a certificate chain and its key in PEM form.
type tlsSpec struct {
	Cert, Key []byte
	Required  bool
}

// loadTLS returns nil if TLS is off.
func loadTLS(o Options) (*tlsSpec, error) {
	if o.TLSCert == "" && o.TLSKey == "" && !o.RequireTLS {
		return nil, nil
	}
	if o.TLSCert == "" || o.TLSKey == "" {
		return nil, errors.New("TLS needs both --tls-cert and --tls-key")
	}
	cert, certErr := textin.ReadFile(o.TLSCert, 1<<20)
	key, keyErr := textin.ReadFile(o.TLSKey, 1<<20)
	_, err := tls.X509KeyPair(cert, key)
	if err = cmp.Or(certErr, keyErr, err); err != nil {
		return nil, fmt.Errorf("certificate %s with key %s: %w", o.TLSCert, o.TLSKey, err)
	}
	return &tlsSpec{Cert: cert, Key: key, Required: o.RequireTLS}, nil
}
