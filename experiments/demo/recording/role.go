package recording

import (
	"cmp"
	"slices"
	"strings"
	"time"
)

// roles describes the servers of the built-in designs, by their names without a number.
var roles = map[string]string{
	"db": "database", "replica": "read replica", "standby": "standby", "monitor": "HA monitor",
	"s": "storage node", "r": "restore node", "copier": "backup copier", "operator": "operator", "repair": "storage monitor",
	"sk": "safekeeper", "ps": "pageserver", "controller": "controller", "branch": "branch server", "probe": "read probe",
	"sql": "SQL node", "d": "data node", "mgm": "arbitrator",
	"proxy": "cache proxy", "memcached": "cache store",
	"vol": "volume", "mir": "mirror", "log": "log server", "pages": "page server",
}

// roleOf names what a node does in a scenario.
func roleOf(scenarioName string, n *Node) string {
	design, _, _ := strings.Cut(scenarioName, "/")
	name := strings.TrimRight(n.Name, "0123456789")
	switch {
	case n.Client:
		return "client"
	case slices.Contains(n.Disks, "objects"):
		return "object store"
	case name == "db" && strings.HasSuffix(design, "ndb"):
		return roles["sql"]
	}
	return cmp.Or(roles[name], "server")
}

// MessageKind says which way a message travels between a client and storage. It follows
// from the roles of both ends, since a recording does not decode messages.
type MessageKind string

// The kinds of message.
const (
	Request MessageKind = "request" // towards storage: a query, a page request or WAL
	Reply   MessageKind = "reply"   // back towards the client: a result or an acknowledgement
	Other   MessageKind = "other"   // between peers, or to or from a node that supervises others
)

// Tiers, from the client to storage.
const (
	noTier = iota
	clientTier
	proxyTier
	writerTier
	replicaTier
	storageTier
	backingTier // what storage nodes store their data on
)

var tiers = map[string]int{
	"client": clientTier, "cache proxy": proxyTier, "cache store": storageTier,
	"SQL node": writerTier, "branch server": writerTier, "read probe": writerTier,
	"database": replicaTier, "read replica": replicaTier, "standby": replicaTier,
	"storage node": storageTier, "restore node": storageTier, "safekeeper": storageTier, "pageserver": storageTier,
	"data node": storageTier, "volume": storageTier, "log server": storageTier, "page server": storageTier, "server": storageTier,
	"mirror": backingTier, "object store": backingTier,
}

func tierOf(n *Node, at time.Duration) int {
	if n.Writer.At(at) == 1 {
		return writerTier
	}
	return tiers[n.Role]
}

func kindOf(from, to *Node, at time.Duration) MessageKind {
	sender, receiver := tierOf(from, at), tierOf(to, at)
	switch {
	case sender == noTier || receiver == noTier || sender == receiver:
		return Other
	case sender < receiver:
		return Request
	}
	return Reply
}
