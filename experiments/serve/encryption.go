package serve

import (
	"encoding/hex"
	"errors"
	"fmt"
	"strings"

	"tornpage/engine/encrypt"
	"tornpage/internal/textin"
)

// readMasterKey reads a key of hexadecimal digits. It returns nil for an empty path.
func readMasterKey(path string) (*encrypt.MasterKey, error) {
	if path == "" {
		return nil, nil
	}
	data, err := textin.ReadFile(path, 1<<20)
	if err != nil {
		return nil, fmt.Errorf("master key: %w", err)
	}
	text, textErr := textin.ToUTF8(string(data))
	key, err := hex.DecodeString(strings.Join(strings.Fields(text), ""))
	if textErr != nil || err != nil || len(key) != encrypt.KeySize {
		return nil, fmt.Errorf("%s: expected a master key of %d hexadecimal digits, as from \"openssl rand -hex %d\"", path, 2*encrypt.KeySize, encrypt.KeySize)
	}
	return (*encrypt.MasterKey)(key), nil
}

// unlock unwraps the data key of a directory, if it has one.
func (s *designSpec) unlock(wrapped encrypt.WrappedKey) error {
	switch {
	case wrapped == nil && s.masterKey == nil:
		return nil
	case wrapped == nil:
		return errors.New("the data is not encrypted; omit --master-key-file or choose a new directory")
	case s.masterKey == nil:
		return errors.New("the data is encrypted; use --master-key-file")
	}
	key, err := s.masterKey.Unwrap(wrapped)
	s.DataKey = &key
	return err
}
