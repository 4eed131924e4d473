package recording

import (
	"cmp"
	"slices"
	"strings"
)

// roles describes the servers of the built-in designs, by their names without a number.
var roles = map[string]string{
	"db": "database", "replica": "read replica", "standby": "standby", "monitor": "HA monitor",
	"s": "storage node", "r": "restore node", "copier": "backup copier", "operator": "operator",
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
