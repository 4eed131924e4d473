package dbrun_test

import (
	"errors"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/engine/errkind"
	"tornpage/engine/host"
	"tornpage/experiments/dbrun"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/scenario"
)

func TestInjectedIOErrorIsNoBackgroundFailure(t *testing.T) {
	x := &dbrun.Run{Run: &run.Run{Recorder: &run.Recorder{}}, Env: &scenario.Env{}}
	x.RecordBackgroundError(fmt.Errorf("vacuum: %w", host.ErrIO))
	x.RecordBackgroundError(fmt.Errorf("vacuum: every segment has failed: %w", errkind.Decode(errkind.Encode(host.ErrIO))))
	x.RecordBackgroundError(errors.New("vacuum: table \"input/output error\" has a wrong checksum"))
	require.Equal(t, []string{"vacuum: table \"input/output error\" has a wrong checksum"}, x.Recorder.BackgroundErrors)
}
