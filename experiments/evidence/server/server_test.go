package server_test

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/engine/buffer"
	"tornpage/engine/compute"
	"tornpage/engine/db"
	"tornpage/engine/local"
	"tornpage/engine/row"
	"tornpage/experiments/evidence/server"
	"tornpage/sim/simdisk"
)

func config(from *server.Image) server.Config {
	return server.Config{Seed: 7, Compute: compute.Config{Pool: buffer.Config{Frames: 64}}, Local: local.Default(),
		Disk: simdisk.Config{Sector: 512}, From: from}
}

// execute runs statements in a session of their own; out has the last result.
func execute(s *server.Server, stmts ...db.Stmt) (out db.Results, err error) {
	err = s.Do(func(t server.Task) error {
		x := t.Engine.NewSession()
		defer x.Close()
		out.Reset(0)
		x.Execute(stmts, &out)
		if last := out.Last(); last.Err != nil {
			return last.Err
		}
		return nil
	})
	return out, err
}

func insert(k int32) db.Stmt {
	return db.Stmt{Kind: db.Insert, Table: "t", Row: []row.Value{row.NewInt4(k)}}
}

func rows(t *testing.T, s *server.Server) int {
	out, err := execute(s, db.Stmt{Kind: db.Scan, Table: "t"})
	require.NoError(t, err)
	return out.Last().Rows()
}

// TestServerLives: what was committed is there after a shutdown, in every server
// that starts from its image, and after a kill and a power cut.
func TestServerLives(t *testing.T) {
	s, err := server.New(config(nil))
	require.NoError(t, err)
	defer s.Close()
	require.ErrorContains(t, s.Checkpoint(), "Boot it first")
	require.NoError(t, s.Boot())
	_, err = execute(s, db.Stmt{Kind: db.CreateTable, Def: &row.Table{Name: "t", Columns: []row.Column{{Name: "k", Type: row.Int4, NotNull: true}},
		Indexes: []row.Index{{Name: "t_pkey", Columns: []row.IndexColumn{{Column: 0}}, Unique: true, Primary: true}}}})
	require.NoError(t, err)
	_, err = execute(s, insert(1))
	require.NoError(t, err)
	_, err = execute(s, insert(1))
	require.Error(t, err, "the step's own error is given back")
	require.NoError(t, s.Shutdown())
	img := s.Image()

	var hashes []uint64
	for range 2 {
		twin, err := server.New(config(img))
		require.NoError(t, err)
		require.NoError(t, twin.Boot())
		require.Equal(t, 1, rows(t, twin))
		_, err = execute(twin, insert(2))
		require.NoError(t, err)
		twin.Kill()
		require.NoError(t, twin.Boot())
		require.Equal(t, 2, rows(t, twin))
		twin.PowerOff()
		require.NoError(t, twin.Boot())
		require.Equal(t, 2, rows(t, twin))
		hashes = append(hashes, twin.World().Hash())
		twin.Close()
	}
	require.Equal(t, hashes[0], hashes[1])
	require.NoError(t, s.Boot())
	require.Equal(t, 1, rows(t, s), "what others wrote is theirs")
}

// TestServerEnds: a process that ends by itself ends the step, and says why.
func TestServerEnds(t *testing.T) {
	s, err := server.New(config(nil))
	require.NoError(t, err)
	defer s.Close()
	require.NoError(t, s.Boot())
	lost := errors.New("lost")
	err = s.Do(func(x server.Task) error { x.Exit(lost); return nil })
	require.Equal(t, lost, err)
	require.Error(t, s.Do(func(server.Task) error { return nil }))
	require.NoError(t, s.Boot())
}
