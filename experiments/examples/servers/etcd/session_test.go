//go:build linux && (amd64 || arm64)

package etcd

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"tornpage/experiments/simtest/plaingo"
)

// change is one version of a key. An empty Value is a deletion.
type change struct {
	Revision   int64
	Key, Value string
	Version    int64 `json:",omitempty"`
}

func changeOf(kv *mvccpb.KeyValue) change {
	return change{Revision: kv.ModRevision, Key: string(kv.Key), Value: strings.TrimRight(string(kv.Value), " "), Version: kv.Version}
}

// report is the result of a request.
type report struct {
	Member string
	// Revision is the current revision according to a linearizable request, or 0.
	Revision int64 `json:",omitempty"`
	journal
}

// journal holds what a client has seen since its last successful request. A failed
// request returns nothing, so what it has seen arrives with the next report.
type journal struct {
	Writes      [][]change   `json:",omitempty"` // acknowledged, each with all changes of its revision
	Reads       []read       `json:",omitempty"`
	Compactions []int64      `json:",omitempty"` // requested, whatever the outcome
	Rejected    []string     `json:",omitempty"` // keys of transactions that failed because of a compacted read
	Denied      []string     `json:",omitempty"` // members that answered "permission denied"
	Watches     []watchEntry `json:",omitempty"`
}

// read is the state of all keys with a prefix at a revision.
type read struct {
	Prefix   string
	Revision int64
	Values   []change
}

// The first letters of keys.
const (
	sharedPrefix   = "k" // overwritten and deleted by all clients
	insertPrefix   = "i" // written once
	pastReadPrefix = "t" // written once, by a transaction that also reads a past revision
)

// session is the state of a client. It stays with one member until a request fails.
type session struct {
	members []string
	*connection
	streams [2]*stream

	mu        sync.Mutex // guards the rest, which bursts and watches share
	journal   journal
	seen      int64 // highest revision
	compacted int64 // highest revision that is known to be compacted
}

func (s *session) update(f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f()
}

func (s *session) do(ctx context.Context, r request) (report, error) {
	i := slices.IndexFunc(operations, func(o operation) bool { return o.kind == r.Kind })
	switch {
	case r.Kind == "dump":
		s.connection = dial(s.members[r.N])
	case operations[i].feature != "" && plaingo.SettingValue(operations[i].feature) == "off":
		r.Kind = "insert"
	}
	if s.connection == nil || r.Kind == "switch-member" {
		s.connection = dial(s.members[rand.N(len(s.members))])
	}
	result := report{Member: s.member}
	ctx, err := s.login(ctx, slices.Contains([]string{"compact", "defragment", "move-leader", "dump"}, r.Kind))
	if err == nil {
		result.Revision, err = s.send(ctx, r)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	switch rpctypes.Error(err) {
	case nil, rpctypes.ErrCompacted, rpctypes.ErrFutureRev, rpctypes.ErrNotLeader, rpctypes.ErrLeaseNotFound: // regular answers
	case rpctypes.ErrPermissionDenied:
		s.journal.Denied = append(s.journal.Denied, s.member)
	default:
		clear(s.tokens) // a restart invalidates them
		s.connection = nil
		return report{}, err
	}
	s.seen = max(s.seen, result.Revision)
	result.journal, s.journal = s.journal, journal{}
	return result, nil
}

// send carries out a request. It returns the current revision if the request is linearizable, and otherwise 0.
func (s *session) send(ctx context.Context, r request) (int64, error) {
	key := fmt.Sprint(sharedPrefix, r.Key)
	var past int64
	s.update(func() { past = max(1, s.seen-int64(r.N)) })
	switch r.Kind {
	case "insert":
		return s.insert(ctx)
	case "burst":
		return s.burst(ctx, 2+r.N/2)
	case "put":
		return s.put(ctx, &pb.PutRequest{Key: []byte(key), Value: newValue()})
	case "put-two":
		value := newValue()
		return s.transact(ctx, nil, putOp(key, value), putOp(sharedPrefix+"4", value))
	case "delete":
		return s.delete(ctx, key)
	case "delete-all":
		return s.delete(ctx, sharedPrefix)
	case "swap":
		older := &pb.Compare{Key: []byte(key), Target: pb.Compare_MOD, Result: pb.Compare_LESS}
		older.TargetUnion = &pb.Compare_ModRevision{ModRevision: past}
		return s.transact(ctx, []*pb.Compare{older}, putOp(key, newValue()))
	case "read-past-and-insert":
		return s.readPastAndInsert(ctx, past)
	case "lease":
		return s.lease(ctx, key, r.N == 0)
	case "get", "switch-member":
		return s.read(ctx, prefixRange(sharedPrefix, 0))
	case "get-past":
		return s.read(ctx, prefixRange(sharedPrefix, past))
	case "get-local":
		local := prefixRange(sharedPrefix, 0)
		local.Serializable = true
		_, err := s.read(ctx, local)
		return 0, err
	case "dump":
		return s.read(ctx, prefixRange("", 0))
	case "compact":
		return 0, s.compact(ctx, past, r.Key == 0)
	case "defragment":
		_, err := s.maintenance.Defragment(ctx, &pb.DefragmentRequest{})
		return 0, err
	case "move-leader":
		return 0, s.moveLeader(ctx, r.Key)
	}
	if err := s.controlWatches(ctx, r); err != nil {
		return 0, err
	}
	return s.read(ctx, prefixRange(key, 0)) // a request succeeds only if the member works
}

func uniqueID() string { return strconv.FormatUint(rand.Uint64()>>16, 36) }

// newValue returns a unique value, followed by spaces.
func newValue() []byte {
	padding, _ := strconv.Atoi(plaingo.SettingValue("padding"))
	return []byte(uniqueID() + strings.Repeat(" ", padding))
}

func putOp(key string, value []byte) *pb.RequestOp {
	return &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: []byte(key), Value: value}}}
}

// prefixBounds returns the range of all keys with a prefix. Keys consist of lowercase letters and digits.
func prefixBounds(prefix string) (key, end []byte) {
	return []byte(max(prefix, "0")), []byte(prefix + "~")
}

func prefixRange(prefix string, revision int64) *pb.RangeRequest {
	key, end := prefixBounds(prefix)
	return &pb.RangeRequest{Key: key, RangeEnd: end, Revision: revision}
}

func (s *session) recordPuts(revision int64, puts ...*pb.PutRequest) {
	var changes []change
	for _, p := range puts {
		changes = append(changes, changeOf(&mvccpb.KeyValue{Key: p.Key, Value: p.Value, ModRevision: revision}))
	}
	s.update(func() { s.journal.Writes = append(s.journal.Writes, changes) })
}

func (s *session) put(ctx context.Context, put *pb.PutRequest) (int64, error) {
	response, err := s.kv.Put(ctx, put)
	if err != nil {
		return 0, err
	}
	s.recordPuts(response.Header.Revision, put)
	return response.Header.Revision, nil
}

func (s *session) insert(ctx context.Context) (int64, error) {
	return s.put(ctx, &pb.PutRequest{Key: []byte(insertPrefix + uniqueID()), Value: newValue()})
}

// burst inserts keys concurrently.
func (s *session) burst(ctx context.Context, count int) (int64, error) {
	revisions, errs := make([]int64, count), make([]error, count)
	var group sync.WaitGroup
	for i := range count {
		group.Go(func() { revisions[i], errs[i] = s.insert(ctx) })
	}
	group.Wait()
	for _, err := range errs {
		if err != nil {
			return 0, err
		}
	}
	return slices.Max(revisions), nil
}

func (s *session) transact(ctx context.Context, conditions []*pb.Compare, ops ...*pb.RequestOp) (int64, error) {
	response, err := s.kv.Txn(ctx, &pb.TxnRequest{Compare: conditions, Success: ops})
	if err != nil {
		return 0, err
	}
	if response.Succeeded {
		var puts []*pb.PutRequest
		for i, op := range ops {
			if put := op.GetRequestPut(); put != nil {
				puts = append(puts, put)
			} else {
				s.recordRead(op.GetRequestRange(), response.Responses[i].GetResponseRange())
			}
		}
		s.recordPuts(response.Header.Revision, puts...)
	}
	return response.Header.Revision, nil
}

func (s *session) readPastAndInsert(ctx context.Context, past int64) (int64, error) {
	key := pastReadPrefix + uniqueID()
	get := &pb.RequestOp{Request: &pb.RequestOp_RequestRange{RequestRange: prefixRange(sharedPrefix, past)}}
	revision, err := s.transact(ctx, nil, get, putOp(key, newValue()))
	if errors.Is(rpctypes.Error(err), rpctypes.ErrCompacted) {
		s.update(func() { s.journal.Rejected = append(s.journal.Rejected, key) })
	}
	return revision, err
}

func (s *session) delete(ctx context.Context, prefix string) (int64, error) {
	key, end := prefixBounds(prefix)
	response, err := s.kv.DeleteRange(ctx, &pb.DeleteRangeRequest{Key: key, RangeEnd: end, PrevKv: true})
	if err != nil {
		return 0, err
	}
	var changes []change
	for _, kv := range response.PrevKvs {
		changes = append(changes, change{Revision: response.Header.Revision, Key: string(kv.Key)})
	}
	if len(changes) > 0 {
		s.update(func() { s.journal.Writes = append(s.journal.Writes, changes) })
	}
	return response.Header.Revision, nil
}

// lease attaches a key to a new lease, and revokes that or lets it expire.
func (s *session) lease(ctx context.Context, key string, revoke bool) (int64, error) {
	lease, err := s.leases.LeaseGrant(ctx, &pb.LeaseGrantRequest{TTL: 1})
	if err != nil {
		return 0, err
	}
	revision, err := s.put(ctx, &pb.PutRequest{Key: []byte(key), Value: newValue(), Lease: lease.ID})
	if err == nil && revoke {
		time.Sleep(time.Millisecond)
		_, err = s.leases.LeaseRevoke(ctx, &pb.LeaseRevokeRequest{ID: lease.ID})
	}
	return revision, err
}

func (s *session) read(ctx context.Context, get *pb.RangeRequest) (int64, error) {
	response, err := s.kv.Range(ctx, get)
	if err != nil {
		return 0, err
	}
	s.recordRead(get, response)
	return response.Header.Revision, nil
}

func (s *session) recordRead(get *pb.RangeRequest, response *pb.RangeResponse) {
	r := read{Prefix: strings.TrimSuffix(string(get.RangeEnd), "~"), Revision: get.Revision}
	if r.Revision == 0 {
		r.Revision = response.Header.Revision
	}
	for _, kv := range response.Kvs {
		r.Values = append(r.Values, changeOf(kv))
	}
	s.update(func() { s.journal.Reads = append(s.journal.Reads, r) })
}

func (s *session) compact(ctx context.Context, revision int64, physical bool) error {
	s.update(func() { s.journal.Compactions = append(s.journal.Compactions, revision) })
	_, err := s.kv.Compact(ctx, &pb.CompactionRequest{Revision: revision, Physical: physical})
	if err == nil {
		s.update(func() { s.compacted = max(s.compacted, revision) })
	}
	return err
}

func (s *session) moveLeader(ctx context.Context, choice int) error {
	list, err := s.cluster.MemberList(ctx, &pb.MemberListRequest{})
	if err != nil {
		return err
	}
	_, err = s.maintenance.MoveLeader(ctx, &pb.MoveLeaderRequest{TargetID: list.Members[choice%len(list.Members)].ID})
	return err
}
