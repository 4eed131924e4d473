package cache

import (
	"time"

	"tornpage/engine/db"
	"tornpage/engine/host"
)

// slowReads makes half of the key-value reads take longer after their snapshot. They
// stand for the expensive queries that people cache, which the register workload lacks.
type slowReads struct {
	db.Backend
	m       host.Machine
	longest time.Duration
	random  host.Rand
}

func (s *slowReads) Do(req *db.Request, resp *db.Response) {
	s.Backend.Do(req, resp)
	if !req.Op.Writes() && s.random.Chance(1, 2) {
		s.m.Sleep(time.Duration(s.random.N(uint64(s.longest))))
	}
}
