//go:build linux && (amd64 || arm64)

package etcd

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"tornpage/experiments/internal/excusetest"
	"tornpage/experiments/simtest/plaingo"
)

var members = []string{"n1", "n2", "n3"}

// fullCluster is three members with etcd's whole key-value API and its watches.
func fullCluster() plaingo.Scenario {
	s := cluster(len(members), nil)
	s.KnownFailures = knownFailures
	s.RecoveryTime = 12 * time.Second // longer than the client's keepalive
	s.Delete = func(ctx context.Context, key string) error {
		_, err := remove(ctx, key)
		return err
	}
	s.CompareAndSet, s.PutBatch, s.GetFrom = compareAndSet, putBatch, getFrom
	s.Contracts = []plaingo.Contract{plaingo.Feed{Put: put, Delete: remove, Watch: watch}}
	return s
}

func compareAndSet(ctx context.Context, key, old, value string) (bool, error) {
	condition := clientv3.Compare(clientv3.Value(key), "=", old)
	if old == "" {
		condition = clientv3.Compare(clientv3.CreateRevision(key), "=", 0)
	}
	response, err := connect(members...).Txn(ctx).If(condition).Then(clientv3.OpPut(key, value)).Commit()
	return err == nil && response.Succeeded, err
}

func putBatch(ctx context.Context, keys, values []string) error {
	var puts []clientv3.Op
	for i, key := range keys {
		puts = append(puts, clientv3.OpPut(key, values[i]))
	}
	_, err := connect(members...).Txn(ctx).Then(puts...).Commit()
	return err
}

func getFrom(ctx context.Context, server, key string) (string, error) {
	return get(ctx, connect(server), key, clientv3.WithSerializable())
}

func put(ctx context.Context, key, value string) (revision int64, err error) {
	response, err := connect(members...).Put(ctx, key, value)
	if err != nil {
		return 0, err
	}
	return response.Header.Revision, nil
}

func remove(ctx context.Context, key string) (revision int64, err error) {
	response, err := connect(members...).Delete(ctx, key)
	if err != nil || response.Deleted == 0 {
		return 0, err
	}
	return response.Header.Revision, nil
}

func watch(ctx context.Context, after int64, deliver func(plaingo.Change)) error {
	for response := range connect(members...).Watch(clientv3.WithRequireLeader(ctx), "", clientv3.WithPrefix(), clientv3.WithRev(after+1)) {
		if response.CompactRevision != 0 { // that revision itself is kept
			return plaingo.CompactedError{Revision: response.CompactRevision - 1}
		} else if response.Err() != nil {
			return response.Err()
		}
		for _, e := range response.Events {
			deliver(plaingo.Change{Revision: e.Kv.ModRevision, Key: string(e.Kv.Key), Value: string(e.Kv.Value)})
		}
	}
	return ctx.Err()
}

func compact(ctx context.Context, _ *plaingo.Operator, server string) error {
	status, err := connect(server).Status(ctx, server+":2379")
	if err != nil {
		return err
	}
	if _, err := connect(server).Compact(ctx, status.Header.Revision); err != nil {
		return fmt.Errorf("%w: %w", plaingo.ErrAborted, err) // it may be compacted already
	}
	return nil
}

// joining is set while a replaced member catches up, so that a repeated action does not remove it again.
var joining bool

// replaceMember follows etcd's procedure for a failed machine: remove the member, add it anew, and start it on an empty disk.
func replaceMember(ctx context.Context, operator *plaingo.Operator, server string) error {
	if !joining {
		others := connect(slices.DeleteFunc(slices.Clone(members), func(m string) bool { return m == server })...)
		peerURL := "http://" + server + ":2380"
		list, err := others.MemberList(ctx)
		if err != nil {
			return err
		}
		for _, m := range list.Members {
			if m.PeerURLs[0] == peerURL {
				_, err = others.MemberRemove(ctx, m.ID)
			}
		}
		if err != nil {
			return err
		}
		operator.ReplaceDisk(server)
		if _, err := others.MemberAdd(ctx, []string{peerURL}); err != nil {
			return err
		}
		operator.Start(server, "--initial-cluster-state=existing")
	}
	_, err := get(ctx, connect(server), "any")
	joining = err != nil
	return err
}

func TestWatchAndCompareAndSet(t *testing.T) {
	s := fullCluster()
	s.Actions = []plaingo.Action{{Name: "compact", Run: compact}}
	s.LogMarks = map[string]string{"elected": "became leader"}
	plaingo.Run(t, s)
}

func changingMembers() plaingo.Scenario {
	s := fullCluster()
	s.Actions = []plaingo.Action{{Name: "replace-member", Run: replaceMember}}
	// A new member creates its bbolt file at any time, so tornFirstWrite can come late. Such a member has no WAL yet.
	s.KnownFailures = append(slices.Clip(s.KnownFailures), `(?s)task main: panic: failed to open database.*"member-initialized":false`)
	// The old bbolt file that staleBackend brings back can also lack a new member.
	s.KnownFailuresAfter = map[string]string{"power-off": `task main: panic: failed to update; member unknown`}
	for i := range s.Servers { // otherwise etcd refuses a change for 5 s after any reconnect
		s.Servers[i].Args = append(s.Servers[i].Args, "--strict-reconfig-check=false")
	}
	return s
}

func TestMembershipChange(t *testing.T) { plaingo.Run(t, changingMembers()) }

// The mistake is a quota so large that an established member cannot map its bbolt file. It panics as after a torn first write.
func TestExcusesHideNoUnreadableBackend(t *testing.T) {
	s := changingMembers()
	s.SkipFaults = []string{"statement-delay"} // which saves a second build of etcd
	s.Actions = []plaingo.Action{{Name: "raise-quota", Run: func(ctx context.Context, operator *plaingo.Operator, server string) error {
		if _, err := get(ctx, connect(server), "any"); err != nil {
			return err
		}
		time.Sleep(2 * time.Second) // tornFirstWrite excuses the panic until then
		operator.Stop(server)
		operator.Start(server, "--quota-backend-bytes=1000000000000000")
		return nil
	}}}
	excusetest.RequireFailure(t, s, "panic broken.*failed to open database")
}

// A member that never syncs loses writes, as do some of the known bugs. The scenario has every excuse for one member.
func TestExcusesHideNoMissingSync(t *testing.T) {
	s := wholeAPI(1)
	s.Servers[0].Args = append(s.Servers[0].Args, "--unsafe-no-fsync")
	s.SkipFaults = []string{"statement-delay"}
	excusetest.RequireFailure(t, s, "(custom|progress) broken")
}

// TestUpgrade starts the members on etcd 3.6, and upgrades them one after the other.
func TestUpgrade(t *testing.T) {
	s := fullCluster()
	for i, current := range s.Servers {
		s.Servers[i].Dir, s.Servers[i].Upgrade = "v3.6", &current
	}
	plaingo.Run(t, s)
}
