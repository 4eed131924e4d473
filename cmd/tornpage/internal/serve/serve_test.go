package serve

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/internal/textin"
)

func TestPasswordIsNotRewritten(t *testing.T) {
	read := func(contents string) (string, error) {
		path := filepath.Join(t.TempDir(), "password")
		require.NoError(t, os.WriteFile(path, []byte(contents), 0o600))
		return readPassword(path)
	}

	const typed = " a\u00a0b\u2010c\x1a"
	password, err := read("\ufeff" + typed + "\r\n")
	require.NoError(t, err)
	require.Equal(t, typed, password)

	_, err = read("caf\xe9\n")
	require.ErrorIs(t, err, textin.ErrNotUTF8)
}
