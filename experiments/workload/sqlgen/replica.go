package sqlgen

import (
	"fmt"
	"time"

	"tornpage/engine/cluster"
	"tornpage/engine/pgwire"
	"tornpage/experiments/scenario"
	"tornpage/experiments/workload/sqlmodel"
)

// replicaReaders is how many clients also read from a replica.
const replicaReaders = 2

// readReplicas runs read-only transactions beside a client's own, until that client has finished.
func (c *client) readReplicas(share *scenario.Client) {
	r := c.m.Rand("sqlgen.replica", 0)
	running := func() bool {
		c.m.Sleep(retryPause + time.Duration(r.N(uint64(4*retryPause))))
		return !share.Finished && !c.ending && c.fatal == nil
	}

	for running() {
		name, err := c.router.Find(c.m, c.env.Endpoints.Replica, cluster.Reads)
		if err != nil {
			continue
		}
		conn := c.open(name, pgwire.ReplicaPort)
		if conn == nil {
			continue
		}

		session := &sqlmodel.ReplicaSession{Conn: conn}
		for !conn.closed && running() {
			c.history.ReadReplica(session, &r, fmt.Sprintf("client %d, on %s", share.Worker, name))
		}
		conn.Close()
	}
}
