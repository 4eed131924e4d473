package cluster

import (
	"errors"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestExitReasonNamesEachErrorOnce(t *testing.T) {
	stopped, failed := errors.New("stopped"), errors.New("failed")

	require.NoError(t, exitReason(nil, nil))
	require.Equal(t, failed, exitReason(nil, failed))
	require.Equal(t, stopped, exitReason(stopped, nil))
	require.EqualError(t, exitReason(stopped, fmt.Errorf("open: %w", stopped)), "open: stopped")

	both := exitReason(stopped, failed)
	require.EqualError(t, both, "stopped; failed")
	require.ErrorIs(t, both, stopped)
	require.ErrorIs(t, both, failed)
}
