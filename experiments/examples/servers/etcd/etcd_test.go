//go:build linux && (amd64 || arm64)

// Package etcd tests unmodified etcd servers through their usual client.
package etcd

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"

	"tornpage/experiments/simtest/plaingo"
)

// clients holds a client process's connections, by the servers that each may use.
var clients struct {
	sync.Mutex
	byServers map[string]*clientv3.Client
}

func connect(servers ...string) *clientv3.Client {
	clients.Lock()
	defer clients.Unlock()
	key := strings.Join(servers, ",")
	if clients.byServers == nil {
		clients.byServers = map[string]*clientv3.Client{}
	}
	if clients.byServers[key] == nil {
		// Without a keepalive, a watch waits for ever on a member that lost power. gRPC allows no shorter time.
		config := clientv3.Config{DialKeepAliveTime: 10 * time.Second, DialKeepAliveTimeout: time.Second}

		// A starting member accepts a connection long before it greets the client. If it loses power meanwhile, no packet
		// tells the client, and the keepalive has not begun. gRPC would wait for 20 seconds, twice the RecoveryTime.
		params := grpc.ConnectParams{Backoff: backoff.DefaultConfig, MinConnectTimeout: 5 * time.Second}
		config.DialOptions = []grpc.DialOption{grpc.WithConnectParams(params)}

		for _, server := range servers {
			config.Endpoints = append(config.Endpoints, server+":2379")
		}
		c, err := clientv3.New(config)
		if err != nil {
			panic(err)
		}
		clients.byServers[key] = c
	}
	return clients.byServers[key]
}

func get(ctx context.Context, c *clientv3.Client, key string, options ...clientv3.OpOption) (string, error) {
	response, err := c.Get(ctx, key, options...)
	if err != nil || len(response.Kvs) == 0 {
		return "", err
	}
	return string(response.Kvs[0].Value), nil
}

func cluster(size int, read []clientv3.OpOption, flags ...string) plaingo.Scenario {
	var s plaingo.Scenario
	var members, names []string
	for i := range size {
		members, names = append(members, fmt.Sprintf("n%d=http://n%[1]d:2380", i+1)), append(names, fmt.Sprint("n", i+1))
	}
	for i := range size {
		name := fmt.Sprint("n", i+1)
		s.Servers = append(s.Servers, plaingo.Server{Name: name, Package: "go.etcd.io/etcd/server/v3", Args: append([]string{
			"--name", name, "--data-dir", "/data", "--initial-cluster", strings.Join(members, ","), "--heartbeat-interval=50", "--election-timeout=250",
			"--listen-peer-urls=http://0.0.0.0:2380", "--initial-advertise-peer-urls=http://" + name + ":2380",
			"--listen-client-urls=http://0.0.0.0:2379", "--advertise-client-urls=http://" + name + ":2379",
		}, flags...)})
	}
	s.Put = func(ctx context.Context, key, value string) error {
		_, err := connect(names...).Put(ctx, key, value)
		return err
	}
	s.Get = func(ctx context.Context, key string) (string, error) {
		return get(ctx, connect(names...), key, read...)
	}
	s.JournaledNames = true
	s.DelayPackages = []string{"go.etcd.io/..."} // raft, bbolt and etcd's other modules, whose paths differ between releases
	return s
}

// The bugs of etcd 3.7.5 that generated plans find. The first three need a fault during a member's first start.
const (
	// A power failure tears the new bbolt file: https://github.com/etcd-io/etcd/issues/16596.
	// It has lost a data page or, within two seconds of the start, the meta pages or the freelist.
	tornFirstWrite = `Page expected to be: [23], but self identifies as 0|` +
		`at ([\d.]+ms|1\.\d+s), event \d+: task main: panic: (failed to open database|invalid freelist page: 0, )`
	// A member that crashes after creating its WAL, but before storing the membership in it, restarts
	// without peers and never stands for election: https://github.com/etcd-io/etcd/issues/12578.
	noMembership = `(?s)progress broken.*restarting local member[^\n]*"commit-index":0}\n([^\n]*\n){1,12}[^\n]*newRaft \w+ \[peers: \[\], `
	// If the fsync of the new WAL's parent directory fails, wal.Create overwrites that error
	// with the result of closing the directory, and returns neither a WAL nor an error.
	nilWAL = `(?s)nil pointer dereference.*wal\.\(\*WAL\)`
	// After a failed fsync, etcd exits, reads the dropped sectors back from the page cache, and
	// appends behind them. A later power failure leaves zeros there, which look like the end of
	// the WAL, so the member forgets entries that it has acknowledged. Raft panics when another
	// member refers to them. testdata/failed-sync.plan shows this.
	truncatedWAL = `need non-empty snapshot|tocommit\(\d+\) is out of range`
	// The same hole leaves the bbolt file of a single member ahead of its WAL. The member elects itself,
	// but skips new entries as already applied, including the one that it awaits before serving clients.
	skippedEntries = `(?s)progress broken.*input/output error.*failed to publish local member.*first log lines.*became leader`
	// If two of three members have that hole, they elect a leader whose log ends before the third member's commit
	// index. It sends a snapshot that the third ignores, again and again, and no member serves clients.
	truncatedMajority = `(?s)progress broken.*input/output error.*\[commit: \d+\] ignored snapshot`
	// The response that creates a watch reads its revision after the watch has begun. A watch without a start
	// revision can therefore deliver that revision, although the API reference promises only later ones.
	earlyEvent = `^custom broken: etcd: a new watch delivered [^;]*$`
	// A member renames a received snapshot over its bbolt file without syncing the directory. After a power failure
	// the old file is back, but with the snapshot's index, so the member silently lacks the writes between.
	// No log line tells this from other skipped writes. The command realbugs ignores these patterns.
	staleBackend = `^custom broken: etcd: n\d skipped a write .* answered with revision`
	// After a failed fsync of the bbolt file, later commits refer to pages that only the page cache has.
	corruptBackend = `freepages: failed to get all reachable pages`
)

var knownFailures = []string{tornFirstWrite, noMembership, nilWAL, truncatedWAL, truncatedMajority, corruptBackend}

func TestCluster(t *testing.T) {
	s := cluster(3, nil)
	s.KnownFailures = knownFailures
	plaingo.Run(t, s)
}

// TestSingleNodeLosesWrite reproduces https://github.com/etcd-io/etcd/issues/14370 in v3.5.0.
func TestSingleNodeLosesWrite(t *testing.T) {
	s := cluster(1, nil)
	s.Servers[0].Dir = "v3.5.0"
	plaingo.ExpectFailure(t, s, "durable broken")
}

// TestNoFsync loses an acknowledged write. It has one member, because a cluster nearly always
// fails in another way first: some member cannot start on its damaged files.
func TestNoFsync(t *testing.T) {
	plaingo.ExpectFailure(t, cluster(1, nil, "--unsafe-no-fsync"), "durable broken")
}

func TestSerializableReads(t *testing.T) {
	plaingo.ExpectFailure(t, cluster(3, []clientv3.OpOption{clientv3.WithSerializable()}), "linear broken")
}
