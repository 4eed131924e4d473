package main

import (
	"context"
	"hash/fnv"
	"maps"
	"slices"
	"sync"
	"time"

	"tornpage/experiments/examples/searchbench/heldout/cluster/api"
	"tornpage/experiments/examples/searchbench/internal/node"
)

// coordinatorRecord has either the number of a start of the coordinator, or a commit.
type coordinatorRecord struct {
	Boot   int
	Commit transactionID
	Shards []int // that take part in the commit
}

// coordinator decides the outcome of every transaction.
type coordinator struct {
	shards []*node.Peer

	mu      sync.Mutex
	journal node.Journal[coordinatorRecord]
	lastID  transactionID
	running map[transactionID]bool
	commits map[transactionID][]int // with their shards, until all of those have confirmed
}

func openCoordinator(shards []string) *coordinator {
	c := &coordinator{running: map[transactionID]bool{}, commits: map[transactionID][]int{}}
	for _, host := range shards {
		c.shards = append(c.shards, &node.Peer{Host: host, Timeout: callTimeout})
	}

	for _, r := range c.journal.Read() {
		if r.Shards == nil {
			c.lastID.Boot = r.Boot + 1
		} else {
			c.commits[r.Commit] = r.Shards
		}
	}

	c.checkpoint()
	return c
}

func (c *coordinator) shardOf(key string) int {
	hash := fnv.New32a()
	hash.Write([]byte(key))
	return int(hash.Sum32() % uint32(len(c.shards)))
}

func (c *coordinator) execute(statements []api.Statement) (api.Result, error) {
	if len(statements) == 0 {
		return api.Result{Committed: true}, nil
	}

	parts := map[int][]api.Statement{}
	for _, s := range statements {
		shard := c.shardOf(s.Key)
		parts[shard] = append(parts[shard], s)
	}

	id := c.begin()
	defer c.end(id)

	// All transactions lock the shards in the same order, so none waits in a cycle.
	shards := slices.Sorted(maps.Keys(parts))
	reads := map[int][]string{}
	for i, shard := range shards {
		var err error
		reads[shard], err = prepareMethod.Call(context.Background(), c.shards[shard], preparation{ID: id, Statements: parts[shard]})
		if err != nil {
			go c.announce(decision{ID: id, Outcome: aborted}, shards[:i+1])
			return api.Result{}, nil
		}
	}

	c.logCommit(id, shards)
	c.announceCommit(id, shards)

	result := api.Result{Committed: true}
	for _, s := range statements {
		if shard := c.shardOf(s.Key); s.Value == "" {
			result.Reads = append(result.Reads, reads[shard][0])
			reads[shard] = reads[shard][1:]
		}
	}
	return result, nil
}

func (c *coordinator) begin() transactionID {
	c.mu.Lock()
	defer c.mu.Unlock()

	c.lastID.Sequence++
	c.running[c.lastID] = true
	return c.lastID
}

func (c *coordinator) end(id transactionID) {
	c.mu.Lock()
	defer c.mu.Unlock()

	delete(c.running, id)
}

// logCommit makes the decision durable, which must happen before any shard learns of it.
func (c *coordinator) logCommit(id transactionID, shards []int) {
	c.mu.Lock()
	defer c.mu.Unlock()

	c.journal.Append(coordinatorRecord{Commit: id, Shards: shards})
	c.journal.Sync()
	c.commits[id] = shards

	if c.journal.Len() > len(c.commits)+checkpointRecords {
		c.checkpoint()
	}
}

// announceCommit forgets a commit once all its shards have it, because then none can be in doubt.
func (c *coordinator) announceCommit(id transactionID, shards []int) {
	allConfirmed := c.announce(decision{ID: id, Outcome: committed}, shards)

	c.mu.Lock()
	defer c.mu.Unlock()
	if allConfirmed {
		delete(c.commits, id)
	}
}

func (c *coordinator) announce(d decision, shards []int) (allConfirmed bool) {
	allConfirmed = true
	for _, shard := range shards {
		if _, err := finishMethod.Call(context.Background(), c.shards[shard], d); err != nil {
			allConfirmed = false
		}
	}
	return allConfirmed
}

// repeatCommits announces the unconfirmed commits again and again.
func (c *coordinator) repeatCommits() {
	for range time.Tick(recoveryInterval) {
		c.mu.Lock()
		commits := maps.Clone(c.commits)
		c.mu.Unlock()

		for id, shards := range commits {
			c.announceCommit(id, shards)
		}
	}
}

// outcome answers a shard that is in doubt about a prepared transaction.
func (c *coordinator) outcome(id transactionID) (outcome, error) {
	c.mu.Lock()
	defer c.mu.Unlock()

	switch {
	case c.commits[id] != nil:
		return committed, nil
	case c.running[id]:
		return undecided, nil
	}
	return aborted, nil
}

func (c *coordinator) checkpoint() {
	records := []coordinatorRecord{{Boot: c.lastID.Boot}}
	for id, shards := range c.commits {
		records = append(records, coordinatorRecord{Commit: id, Shards: shards})
	}
	c.journal.Rewrite(records)
}
