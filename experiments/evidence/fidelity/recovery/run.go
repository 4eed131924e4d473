package recovery

import (
	"fmt"
	"time"

	"tornpage/engine/local"
	"tornpage/experiments/evidence/fidelity/reference"
	"tornpage/experiments/evidence/pgbench"
	"tornpage/experiments/evidence/server"
)

// pagesPerBranch is what a branch of 100,000 accounts takes, with room for
// versions, in pages.
const pagesPerBranch = 2200

// config is that of the measured server: no page reaches a disk before the
// crash, no checkpoint but those that are asked for.
func config(seed uint64, scale int64, images, pglz bool) server.Config {
	cfg := reference.Config(seed, 1, fmt.Sprint("pool.pages=", pagesPerBranch*scale+2000))
	l := &cfg.Local
	l.FullPageWrites = images
	l.WALDisk = server.Data // the server has one disk for both
	if pglz {
		l.Compression = local.PGLZ
	}
	l.RedoPages = cfg.Compute.Pool.Frames
	return cfg
}

// load makes a data set.
func load(seed uint64, scale int64) (*server.Image, error) {
	s, err := server.New(config(seed, scale, true, false))
	if err != nil {
		return nil, err
	}
	defer s.Close()
	if err := s.Boot(); err != nil {
		return nil, err
	}
	if err := s.Do(pgbench.Data{Scale: scale}.Load); err != nil {
		return nil, err
	}
	if err := s.Shutdown(); err != nil {
		return nil, err
	}
	return s.Image(), nil
}

// pgbenchSeed is the seed of pgbench's random numbers: the file's runs drew
// theirs, and so is this one chosen freely.
const pgbenchSeed = 1000

// loaded is a server on which transactions run after a checkpoint.
type loaded struct {
	s      *server.Server
	client *pgbench.Client
	txns   int
	img    *server.Image
}

func start(img *server.Image, seed uint64, of *series) (*loaded, error) {
	cfg := config(seed, of.scale, of.images, of.pglz)
	cfg.From = img
	s, err := server.New(cfg)
	if err != nil {
		return nil, err
	}
	l := &loaded{s: s}
	if err := l.begin(of.scale); err != nil {
		s.Close()
		return nil, err
	}
	return l, nil
}

func (l *loaded) begin(scale int64) error {
	if err := l.s.Boot(); err != nil {
		return err
	}
	if err := l.s.Checkpoint(); err != nil {
		return err
	}
	script, err := pgbench.ParseScript("tpcb")
	if err != nil {
		return err
	}
	return l.s.Do(func(t server.Task) (err error) {
		l.client, err = pgbench.Connect(t, script, scale, pgbenchSeed)
		return err
	})
}

// crashed gives what the disks hold if the server is killed after so many
// transactions: all are committed and in the log's files, no page is.
func (l *loaded) crashed(txns int) (*server.Image, error) {
	if l.img != nil && l.txns == txns {
		return l.img, nil
	}
	if txns < l.txns {
		return nil, fmt.Errorf("recovery: %d transactions after %d", txns, l.txns)
	}
	if err := l.s.Do(func(server.Task) error { return l.client.Run(txns - l.txns) }); err != nil {
		return nil, err
	}
	l.txns, l.img = txns, l.s.Image()
	return l.img, nil
}

func (l *loaded) close() {
	if l != nil {
		l.s.Close()
	}
}

// recoverFrom lets a new server recover from crashed disks.
func recoverFrom(img *server.Image, seed uint64, of *series, k *kase) (f facts, err error) {
	cfg := config(seed, of.scale, of.images, of.pglz)
	cfg.From = img
	cfg.Compute.Pool.Frames = 64 // recovery has a pool of its own
	if !k.ahead {
		cfg.Local.RedoAhead = 0
	}
	s, err := server.New(cfg)
	if err != nil {
		return f, err
	}
	defer s.Close()
	if !k.cold {
		if err := warm(s); err != nil {
			return f, err
		}
	}
	w := s.World()
	var begun, done time.Duration
	w.OnMark("recovery.begun", server.Process, 1, func() { begun = w.Now() })
	w.OnMark("recovery.redone", server.Process, 1, func() { done = w.Now() })
	if err := s.Boot(); err != nil {
		return f, err
	}
	err = s.Do(func(t server.Task) error {
		st, stats := t.Engine.State(), t.Local.Stats()
		f = facts{Records: float64(st.Records), Bytes: float64(st.Survived - st.Redo), Images: float64(st.Images),
			Pages: float64(stats.PagesWritten), Seconds: (done - begun).Seconds(),
			Ahead: float64(w.Marks()["recovery.read-ahead"])}
		return nil
	})
	return f, err
}

// warm has the operating system hold every file.
func warm(s *server.Server) error {
	for _, name := range []string{server.WAL, server.Data} {
		d := s.Disk(name)
		for _, file := range d.List() {
			f, err := d.Open(file, false)
			if err != nil {
				return err
			}
			f.Warm()
			f.Close()
		}
	}
	return nil
}
