package objects

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"tornpage/engine/errkind"
	"tornpage/engine/host"
)

// server is one boot of the service.
type server struct {
	m    host.Machine
	disk host.Disk
	all  index
	last uint64 // number of the newest put

	unresolved    index // by digest: objects whose long key could not be read yet
	latency       Latency
	uploadLatency Latency
	rand          host.Rand

	busy []string   // keys that are being put or deleted
	free *host.Cond // one of them no longer is

	// Syncs of the directory: what was renamed before one began is durable with it.
	renames, durable uint64
	syncing          bool
	synced           *host.Cond

	pending, maxPending int // bytes of the requests in progress

	answer []byte   // scratch
	spare  [][]byte // memory of requests that are done
}

// maxSpare is the largest request buffer that is kept for reuse. Keeping larger ones would
// hold as many objects in memory as were ever put at the same time.
const maxSpare = 64 << 10

// Run is the boot function of the service. It does not return.
func Run(m host.Machine, cfg Config) {
	cfg = cfg.withDefaults()
	s := &server{m: m, disk: m.Disk(cfg.Disk), free: m.NewCond(host.WaitKey), synced: m.NewCond(host.WaitDirSync)}
	var err error
	if s.all, s.unresolved, s.last, err = load(m, s.disk); err != nil {
		m.Exit(err)
	}
	if err := s.resolveAll(); err != nil {
		m.Logf("objects: %v", err)
	}
	s.maxPending = cmp.Or(cfg.MaxPending, math.MaxInt)
	s.latency, s.uploadLatency, s.rand = cfg.Latency, cmp.Or(cfg.UploadLatency, cfg.Latency), m.Rand("objects.latency", 0)
	m.Logf("objects: %d objects", len(s.all))
	m.Listen(cfg.Port, s.accept)
	for {
		s.free.Wait() // connections do the work
	}
}

// accept is a handler.
func (s *server) accept(c host.Conn) {
	c.OnRecv(func(msg []byte, err error) {
		if err != nil {
			return // the client knows, or is gone
		}
		s.m.Charge(host.WorkMessage, 1)
		q, err := decodeRequest(msg)
		if err != nil {
			s.m.Logf("objects: from %s: %v; connection closed", s.m.NameOf(c.Peer()), err)
			c.Close()
			return
		}
		if q.op.isPut() && s.pending > 0 && len(q.body) > s.maxPending-s.pending {
			s.m.Mark("objects.overloaded")
			s.reply(c, &q, answer{status: statusFailed, body: []byte("too many puts are in progress")})
			return
		}
		q.body = s.keep(&q)
		s.pending += len(q.body)
		s.m.Go("object request", func() {
			latency := s.uploadLatency
			if q.op == opGet {
				latency = s.latency
			}

			// The delay comes first, so that overlapping requests take effect in any order.
			s.delay(latency.Draw(&s.rand, len(q.body)))
			a := s.do(&q)
			s.delay(latency.transfer(len(a.body)))
			s.pending -= len(q.body)
			if cap(q.body) <= maxSpare {
				s.spare = append(s.spare, q.body)
			}
			s.reply(c, &q, a)
		})
	})
}

func (s *server) reply(c host.Conn, q *request, a answer) {
	a.id = q.id
	s.m.Charge(host.WorkMessage, 1)
	s.answer = a.encode(s.answer)
	c.Send(s.answer)
}

func (s *server) delay(d time.Duration) {
	if d > 0 {
		s.m.Sleep(d)
	}
}

// keep copies the body of a request, which is longer there than its message. For a
// put it becomes what the object's file has.
func (s *server) keep(q *request) []byte {
	var b []byte
	if last := len(s.spare) - 1; last >= 0 {
		b, s.spare = s.spare[last], s.spare[:last]
	}
	if q.op.isPut() {
		return appendLongKey(seal(b, q.body), q.key)
	}
	return append(b[:0], q.body...)
}

func (s *server) do(q *request) answer {
	s.resolve(q.key)
	switch q.op {
	case opList:
		if err := s.resolveAll(); err != nil {
			return s.readFailure(err)
		}
		return answer{body: encodeKeys(s.all.list(q.key, string(q.body)))}
	case opGet:
		return s.get(q)
	}
	s.lock(q.key)
	defer s.unlock(q.key)
	if a := s.checkCondition(q); a.status != statusOK {
		return a
	}
	if q.op == opDelete {
		s.delete(q.key)
	} else if err := s.put(q.key, q.body); err != nil {
		s.m.Logf("objects: %v", err)
		return answer{status: statusFailed, body: errkind.Encode(err)}
	}
	return answer{}
}

// get reads a version that may be replaced or deleted meanwhile: then it looks
// again, once that is durable.
func (s *server) get(q *request) answer {
	for {
		i, found := s.all.find(q.key)
		if !found {
			return answer{status: statusNotFound}
		}
		number := s.all[i].number
		b, err := s.read(fileName(number, q.key), int(min(q.offset, MaxObject)), int(min(q.length, MaxObject)))
		gone := errors.Is(err, host.ErrNotExist)
		if gone && slices.Contains(s.busy, q.key) {
			s.free.Wait()
			continue
		}
		if i, found := s.all.find(q.key); gone && (!found || s.all[i].number != number) {
			continue
		}
		if err != nil {
			return s.readFailure(err)
		}
		return answer{body: b}
	}
}

// readFailure is the answer when the file of an existing object cannot be read.
func (s *server) readFailure(err error) answer {
	if errors.Is(err, host.ErrNotExist) || errors.Is(err, ErrDamaged) {
		s.m.Mark("objects.damaged")
		return answer{status: statusDamaged, body: []byte(err.Error())}
	}
	return answer{status: statusFailed, body: errkind.Encode(err)}
}

func (s *server) read(name string, offset, length int) ([]byte, error) {
	f, err := s.disk.Open(name, host.ClassData, false)
	if err != nil {
		return nil, err
	}
	b, err := readObject(f, offset, length)
	s.m.Charge(host.WorkPageChecksum, (len(b)+blockSize-1)/blockSize*4)
	return b, errors.Join(err, f.Close())
}

// lock keeps others from changing a key.
func (s *server) lock(key string) {
	for slices.Contains(s.busy, key) {
		s.free.Wait()
	}
	s.busy = append(s.busy, key)
}

func (s *server) unlock(key string) {
	i := slices.Index(s.busy, key)
	s.busy = slices.Delete(s.busy, i, i+1)
	s.free.Broadcast()
}

// put makes the key's version of what a file has. Older ones go only when it is durable,
// and durably, before the key is free again: a delete must not bring them back.
func (s *server) put(key string, file []byte) error {
	s.last++
	number := s.last
	name := fileName(number, key)
	if err := s.write(temporary+name, file); err != nil {
		if err := s.disk.Remove(temporary + name); err != nil {
			s.m.Logf("objects: %s stays until the next boot: %v", temporary+name, err)
		}
		return fmt.Errorf("put %q: %w", key, err)
	}
	s.must(s.disk.Rename(temporary+name, name))
	s.syncDir()
	s.m.Mark("objects.put")
	if old, replaced := s.all.put(key, number); replaced {
		s.must(s.disk.Remove(fileName(old, key)))
		s.syncDir()
		s.m.Mark("objects.replaced")
	}
	return nil
}

// must ends the process after a change of a name has failed: the next boot sees
// what is there.
func (s *server) must(err error) {
	if err != nil {
		s.m.Exit(fmt.Errorf("objects: %w", err))
	}
}

func (s *server) write(name string, file []byte) error {
	f, err := s.disk.Open(name, host.ClassData, true)
	if err != nil {
		return err
	}
	s.m.Charge(host.WorkPageChecksum, blocksIn(file)*4)
	_, err = f.WriteAt(file, 0)
	if err == nil {
		err = f.Sync()
	}
	return errors.Join(err, f.Close())
}

// delete removes an object. One that is not there is as it should be.
func (s *server) delete(key string) {
	i, found := s.all.find(key)
	if !found {
		return
	}
	s.must(s.disk.Remove(fileName(s.all[i].number, key)))
	s.syncDir()
	i, _ = s.all.find(key)
	s.all = slices.Delete(s.all, i, i+1)
}

// syncDir blocks until all names are durable as they are now. Calls that wait at
// the same time share a sync. If one fails nothing is known of any name, and the
// next boot looks.
func (s *server) syncDir() {
	s.renames++
	for mine := s.renames; s.durable < mine; {
		if s.syncing {
			s.synced.Wait()
			continue
		}
		s.syncing = true
		covers := s.renames
		s.must(s.disk.SyncDir())
		s.syncing, s.durable = false, covers
		s.synced.Broadcast()
	}
}
