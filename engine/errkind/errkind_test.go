package errkind_test

import (
	"errors"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/engine/errkind"
)

func TestKindsSurviveTwoConnections(t *testing.T) {
	errIO, errOther := errkind.New("input/output error"), errkind.New("other")
	err := errkind.BadPagef("block 7: %w", errIO)
	require.ErrorIs(t, err, errkind.ErrDamaged)
	for _, peer := range []string{"node", "replica"} {
		err = fmt.Errorf("%s: %w", peer, errkind.Decode(errkind.Encode(err)))
		for _, kind := range []error{errIO, errkind.ErrBadPage, errkind.ErrDamaged} {
			require.True(t, errkind.Is(err, kind), kind)
			require.NotErrorIs(t, err, kind)
		}
		require.False(t, errkind.Is(err, errOther))
	}
	require.EqualError(t, err, "replica: node: block 7: input/output error")
}

func TestTextIsNoKind(t *testing.T) {
	err := errors.New(errkind.ErrDamaged.Error())
	require.Equal(t, err.Error(), string(errkind.Encode(err)))
	require.False(t, errkind.Is(err, errkind.ErrDamaged))
	require.False(t, errkind.Is(errkind.Decode(errkind.Encode(err)), errkind.ErrDamaged))
	require.False(t, errkind.Is(nil, errkind.ErrDamaged))
}

func FuzzDecode(f *testing.F) {
	f.Add(errkind.Encode(errkind.ErrBadPage))
	f.Add([]byte("\x00\x09short"))
	f.Add([]byte{0, 0})
	f.Fuzz(func(t *testing.T, encoded []byte) {
		kinds, message := errkind.Split(string(encoded))
		require.Equal(t, string(encoded), string(kinds)+message)
		require.Equal(t, message, errkind.Decode(encoded).Error())
		require.LessOrEqual(t, len(errkind.Of(errkind.Decode(encoded))), len(kinds))
	})
}
