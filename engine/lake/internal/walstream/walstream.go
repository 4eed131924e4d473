// Package walstream reads a timeline's committed WAL, from its safekeepers or
// from the archive in the object store.
package walstream

import (
	"errors"
	"fmt"

	"tornpage/engine/host"
	"tornpage/engine/internal/codec"
	"tornpage/engine/lake/internal/proto"
	"tornpage/engine/lake/internal/rpc"
	"tornpage/engine/objects"
	"tornpage/engine/wal"
)

// Reader polls one safekeeper for as long as it has WAL, then tries the next:
// an idle safekeeper cannot be told from one that is cut off from the compute.
type Reader struct {
	Client *rpc.Client
	Turn   uint32 // selects the safekeeper
}

// Read makes one attempt to read WAL starting at from. It may return no records.
func (r *Reader) Read(t *proto.Timeline, from wal.LSN) ([]byte, error) {
	var reply proto.WALReply
	if err := r.call(t, &proto.ReadWAL{Timeline: t.ID, From: from}, &reply); err != nil || len(reply.Records) == 0 {
		r.Turn++
		return nil, err
	}
	return reply.Records, nil
}

// ReadShard is like Read, but returns only what one shard needs. The result ends at from if there is no new WAL.
func (r *Reader) ReadShard(cluster *proto.ClusterMap, shard uint32, id proto.TimelineID, from wal.LSN) (proto.ShardWAL, error) {
	t, shards := cluster.Timeline(id), uint32(len(cluster.Shards))
	if shards == 1 { // it needs everything, so the safekeeper is spared the decoding
		records, err := r.Read(t, from)
		end := from + wal.LSN(len(records))
		return proto.ShardWAL{End: end, Parts: []proto.WALPart{{End: end, Records: records}}}, err
	}

	req := proto.ReadShardWAL{ReadWAL: proto.ReadWAL{Timeline: id, From: from}, Shard: shard, Shards: shards, StripePages: cluster.StripePages}
	reply := proto.ShardWAL{From: from}
	if err := r.call(t, &req, &reply); err != nil || reply.End == from {
		r.Turn++
		return proto.ShardWAL{End: from}, err
	}
	return reply, nil
}

func (r *Reader) call(t *proto.Timeline, req rpc.Request, reply codec.Value) error {
	nodes := t.Membership.Nodes()
	if len(nodes) == 0 {
		return rpc.Unavailable
	}
	return r.Client.Call(nodes[r.Turn%uint32(len(nodes))], req, reply, host.WaitLogServer)
}

// An archived segment's key holds its timeline, end LSN and start LSN, so a
// listing can begin at the first segment that ends after a given LSN. Segments
// from different safekeepers may overlap.
const (
	archivePrefix  = "wal/"
	timelineFormat = archivePrefix + "%08x/"
	segmentFormat  = timelineFormat + "%016x-%016x"
)

func segmentKey(id proto.TimelineID, start, end wal.LSN) string {
	return fmt.Sprintf(segmentFormat, id, uint64(end), uint64(start))
}

func parseKey(key string) (id proto.TimelineID, start, end wal.LSN, ok bool) {
	_, err := fmt.Sscanf(key, segmentFormat, &id, &end, &start)
	return id, start, end, err == nil
}

// Archive stores committed WAL.
func Archive(store *objects.Client, id proto.TimelineID, from wal.LSN, records []byte) error {
	return store.Put(segmentKey(id, from, from+wal.LSN(len(records))), records)
}

// ReadArchive returns archived WAL starting at from, or rpc.TooOld. A damaged
// segment counts as missing: retrying cannot help, but a reader that restarts from
// the pageservers does not need it.
func ReadArchive(store *objects.Client, id proto.TimelineID, from wal.LSN) ([]byte, error) {
	keys, err := store.List(fmt.Sprintf(timelineFormat, id), segmentKey(id, 0, from+1))
	if err != nil {
		return nil, err
	}
	for _, key := range keys {
		if _, start, end, ok := parseKey(key); ok && start <= from {
			records, err := store.GetRange64(key, int64(from-start), int64(end-from))
			if !errors.Is(err, objects.ErrNotFound) && !errors.Is(err, objects.ErrDamaged) {
				return records, err
			}
		}
	}
	return nil, fmt.Errorf("%w: the archive of timeline %d has no readable WAL at %v", rpc.TooOld, id, from)
}

// TrimArchive deletes segments below the GC cutoffs and those of deleted timelines.
func TrimArchive(store *objects.Client, m *proto.ClusterMap) error {
	keys, err := store.List(archivePrefix, "")
	for _, key := range keys {
		id, _, end, ok := parseKey(key)
		if t := m.Timeline(id); ok && (m.Deleted(id) || t != nil && end <= t.CutoffLSN) {
			if err := store.Delete(key); err != nil {
				return err
			}
		}
	}
	return err
}
