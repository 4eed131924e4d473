package encrypt

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"

	"golang.org/x/crypto/xts"

	"tornpage/engine/errkind"
)

// KeySize is the length of both kinds of key, in bytes.
const KeySize = 32

type (
	// MasterKey protects a DataKey and encrypts nothing else.
	MasterKey [KeySize]byte
	// DataKey encrypts the disks of one database.
	DataKey [KeySize]byte
	// WrappedKey is an encrypted DataKey, which is safe to store.
	WrappedKey []byte
)

// ErrWrongKey is returned by Unwrap.
var ErrWrongKey = errors.New("wrong master key: it does not decrypt the stored data key")

const (
	nonceSize = 12
	wrapLabel = "tornpage data key 1"
)

// NewDataKey generates a data key and returns it wrapped. Outside simulations,
// random must be crypto/rand.Reader.
func (k MasterKey) NewDataKey(random io.Reader) (WrappedKey, error) {
	b := make([]byte, nonceSize+KeySize)
	if _, err := io.ReadFull(random, b); err != nil {
		return nil, fmt.Errorf("generating a data key: %w", err)
	}
	nonce, key := b[:nonceSize:nonceSize], b[nonceSize:]
	return k.aead().Seal(nonce, nonce, key, []byte(wrapLabel)), nil
}

// Unwrap decrypts a data key.
func (k MasterKey) Unwrap(wrapped WrappedKey) (DataKey, error) {
	aead := k.aead()
	if want := nonceSize + KeySize + aead.Overhead(); len(wrapped) != want {
		return DataKey{}, errkind.Damagedf("the stored data key is damaged: it has %d bytes, expected %d", len(wrapped), want)
	}
	key, err := aead.Open(nil, wrapped[:nonceSize], wrapped[nonceSize:], []byte(wrapLabel))
	if err != nil {
		return DataKey{}, ErrWrongKey
	}
	return DataKey(key), nil
}

func (k MasterKey) aead() cipher.AEAD { return must(cipher.NewGCM(must(aes.NewCipher(k[:])))) }

func (k DataKey) diskCipher(process, disk string) *xts.Cipher {
	key := must(hkdf.Expand(sha256.New, k[:], process+"/"+disk, 2*KeySize))
	return must(xts.NewCipher(aes.NewCipher, key))
}

// must is for calls that fail only on a key of the wrong length.
func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}
