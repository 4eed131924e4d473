package proto

import (
	"hash/crc32"
	"math/bits"

	"tornpage/engine/host"
	"tornpage/engine/internal/codec"
)

// NodeID numbers data nodes from 0, then SQL nodes, then management nodes.
type NodeID uint8

// NodeSet is a set of data nodes.
type NodeSet uint64

// Set returns the set that holds only id.
func (id NodeID) Set() NodeSet { return 1 << id }

// Has reports whether id is in the set.
func (s NodeSet) Has(id NodeID) bool { return s&id.Set() != 0 }

// Covers reports whether every node of other is in the set.
func (s NodeSet) Covers(other NodeSet) bool { return s&other == other }

// Len returns the number of nodes.
func (s NodeSet) Len() int { return bits.OnesCount64(uint64(s)) }

// First returns the lowest node of a set that is not empty.
func (s NodeSet) First() NodeID { return NodeID(bits.TrailingZeros64(uint64(s))) }

// All yields the nodes in ascending order.
func (s NodeSet) All(yield func(NodeID) bool) {
	for s != 0 && yield(s.First()) {
		s &= s - 1
	}
}

// ViewID orders views. Its upper half is the generation, which every system
// restart increases.
type ViewID uint64

// FirstView returns the ID of a generation's first view.
func FirstView(generation uint32) ViewID { return ViewID(generation) << 32 }

// Generation returns the generation that the view belongs to.
func (v ViewID) Generation() uint32 { return uint32(v >> 32) }

// View is the membership of the cluster. It determines where every row lives.
type View struct {
	ID         ViewID
	Active     NodeSet  // nodes with complete replicas
	Starting   NodeSet  // nodes that receive writes while they copy their rows
	Seniority  []NodeID // Active in order of joining; the first is the president
	Groups     uint32   // node groups that hold rows
	Arbitrator Arbitrator
}

// Arbitrator names one boot of a management node. The zero value means none.
type Arbitrator struct {
	Node NodeID
	Boot uint64
}

// Members returns the active and the starting nodes.
func (v *View) Members() NodeSet { return v.Active | v.Starting }

// Fields implements codec.Value.
func (v *View) Fields(c *codec.Codec) {
	c.U64((*uint64)(&v.ID))
	c.U64((*uint64)(&v.Active))
	c.U64((*uint64)(&v.Starting))
	for i := range codec.Slice(c, &v.Seniority, 1) {
		codec.Enum(c, &v.Seniority[i], MaxDataNodes, "data node")
	}
	c.U32(&v.Groups)
	codec.Enum(c, &v.Arbitrator.Node, maxNodes, "arbitrator")
	c.U64(&v.Arbitrator.Boot)
}

// Group returns the nodes of a node group, counted from 0.
func (c *Config) Group(g uint32) NodeSet { return c.FirstGroups(g+1) &^ c.FirstGroups(g) }

// FirstGroups returns the nodes of the first n node groups.
func (c *Config) FirstGroups(n uint32) NodeSet { return 1<<(int(n)*c.Replicas) - 1 }

// HasEveryGroup reports whether s has a node in each of the first n groups.
func (c *Config) HasEveryGroup(s NodeSet, n uint32) bool {
	for g := range n {
		if s&c.Group(g) == 0 {
			return false
		}
	}
	return true
}

// HasWholeGroup reports whether s has all nodes of one of the first n groups.
func (c *Config) HasWholeGroup(s NodeSet, n uint32) bool {
	for g := range n {
		if s.Covers(c.Group(g)) {
			return true
		}
	}
	return false
}

// Bucket is a slot of the hash map, the unit in which rows move between groups.
type Bucket uint16

const buckets = 3840

// BucketOf hashes a row's key.
func BucketOf(key []byte) Bucket { return Bucket(host.Mix(uint64(crc32.ChecksumIEEE(key))) % buckets) }

// group returns the bucket's node group among n. Adding a group moves an equal
// share of each old group to it, and nothing between the old ones.
func (b Bucket) group(n uint32) uint32 {
	for g := n - 1; g > 0; g-- {
		if host.Mix(uint64(b)<<8|uint64(g))%uint64(g+1) == 0 {
			return g
		}
	}
	return 0
}

// Route identifies a replica chain within a view. A node's partitions share two: one for
// the rows that are moving to a new node group, and one for the others.
type Route uint8

// catalogRoute visits every member, because the catalog is fully replicated.
const catalogRoute Route = 2 * MaxDataNodes

// Placement maps rows to replica chains in one view.
type Placement struct {
	replicas, groups uint32
	growing          bool
	chains           [catalogRoute + 1][]NodeID
}

// DataThreads returns how many of a node's execution threads hold rows. As in NDB, which calls
// them LDM threads, that is about half of them, and each has a partition of its own.
func (c *Config) DataThreads() int { return max(1, c.Threads/2) }

// DataThreadOf returns the thread whose partition holds a bucket. It does not affect which
// nodes store the bucket, so stored data opens with any number of threads.
func (c *Config) DataThreadOf(b Bucket) int {
	return int(b) / c.Replicas % c.DataThreads() // the remainder of the division chose the node
}

// ScanReplies returns the number of replies to one batch of a scan on the active nodes.
func (c *Config) ScanReplies(active NodeSet) int { return active.Len() * c.DataThreads() }

// Place computes the placement of a view. The partitions of a data node have their
// primary replica on that node whenever it is active.
func (c *Config) Place(v *View) *Placement {
	newGroup := v.Starting & c.Group(v.Groups)
	p := &Placement{replicas: uint32(c.Replicas), groups: v.Groups, growing: newGroup != 0}
	chain := func(sets ...NodeSet) (nodes []NodeID) {
		for _, s := range sets {
			for id := range s.All {
				nodes = append(nodes, id)
			}
		}
		return nodes
	}
	for preferred := range c.FirstGroups(v.Groups).All {
		group, lower := c.Group(uint32(preferred)/p.replicas), preferred.Set()-1
		active, starting := v.Active&group, v.Starting&group
		p.chains[2*preferred] = chain(active&^lower, active&lower, starting)
		p.chains[2*preferred+1] = chain(active&^lower, active&lower, starting, newGroup)
	}
	p.chains[catalogRoute] = chain(v.Active, v.Starting)
	return p
}

// Route returns the route of a row.
func (p *Placement) Route(table TableID, b Bucket) Route {
	if table == CatalogTable {
		return catalogRoute
	}
	route := Route(2 * (b.group(p.groups)*p.replicas + uint32(b)%p.replicas))
	if p.growing && b.group(p.groups+1) == p.groups {
		route++
	}
	return route
}

// Chain returns the replicas of a route: the primary, the backups, and last the
// starting nodes.
func (p *Placement) Chain(r Route) []NodeID { return p.chains[r] }

// Replicas returns the chain of a row.
func (p *Placement) Replicas(table TableID, b Bucket) []NodeID { return p.chains[p.Route(table, b)] }
