//go:build unix

package serve

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/dbrun/runner"
)

func TestRemoteApplyWarnsWithoutASynchronousStandby(t *testing.T) {
	for design, wantsWarning := range map[string]bool{"streaming": false, "quorum": true, "local": true} {
		opt := withDefaults(t, Options{Design: design, Settings: setting("synchronous-commit", "remote_apply")})
		spec, err := opt.newSpec()
		require.NoError(t, err)
		env, _, err := spec.Design.build()
		require.NoError(t, err)
		require.Equal(t, wantsWarning, slices.Contains(opt.warnings(env), runner.RemoteApplyWarning), design)
	}
}
