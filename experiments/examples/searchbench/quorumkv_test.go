//go:build linux && (amd64 || arm64)

package searchbench

import (
	"tornpage/experiments/examples/internal/mistake"
	"tornpage/experiments/examples/searchbench/quorumkv/api"
	"tornpage/experiments/simtest/plaingo"
	"tornpage/faults/zoo"
)

func quorumkvScenario() plaingo.Scenario {
	members := []string{"n1", "n2", "n3"}
	client := api.NewClient(members)

	scenario := plaingo.Scenario{Put: client.Put, Get: client.Get, Delete: client.Delete}
	for _, name := range members {
		scenario.Servers = append(scenario.Servers, plaingo.Server{Name: name, Args: append([]string{name}, members...)})
	}
	return scenario
}

var quorumkvMistakes = []mistake.Mistake{
	{
		// Versions come from the coordinator's clock, so a later write through a server with a slower clock is lost.
		Name:   "clock-versions",
		Origin: "https://github.com/scylladb/scylladb/issues/10966",
		Check:  "linear",
		Edits: []zoo.Edit{
			{File: "coordinator.go", Old: "\t\"slices\"\n", New: "\t\"slices\"\n\t\"time\"\n"},
			{File: "coordinator.go", Old: `
	copies, err := callMajority(c.peers, readMethod, c.local.read, request.Key)
	if err != nil {
		return struct{}{}, err
	}
	newest := slices.MaxFunc(copies, compareVersions)

	next := version{Counter: newest.Version.Counter + 1, Nonce: rand.Uint64()}
`, New: `
	next := version{Counter: time.Now().UnixNano(), Nonce: rand.Uint64()}
`},
		},
	},
	{
		// A put succeeds although it has reached no majority.
		Name:   "minority-write",
		Origin: "https://github.com/qoollo/bob/issues/470",
		Check:  "linear",
		Edits: []zoo.Edit{{File: "coordinator.go", Old: `
	_, err := callMajority(c.peers, writeMethod, c.local.write, update)
	return err
`, New: `
	callMajority(c.peers, writeMethod, c.local.write, update)
	return nil
`}},
	},
	{
		// A get returns before its read repair has finished, so a later get can return an older value.
		// The report proposes this change, and a review in pull request 29387 explains what it breaks.
		Name:   "background-repair",
		Origin: "https://github.com/scylladb/scylladb/issues/28125",
		Check:  "linear",
		Edits:  []zoo.Edit{{File: "coordinator.go", Old: "err = c.replicate(newest)", New: "go c.replicate(newest)"}},
	},
	{
		// A checkpoint drops the tombstones, so a replica that has missed a delete brings the value back.
		Name:   "dropped-tombstones",
		Origin: "https://github.com/scylladb/scylladb/issues/8970",
		Check:  "linear",
		Edits: []zoo.Edit{{File: "replica.go", Old: `
func (r *replica) checkpoint() {
`, New: `
func (r *replica) checkpoint() {
	maps.DeleteFunc(r.registers, func(_ string, saved register) bool { return saved.Value == "" })
`}},
	},
	{
		// A replica stores every write, so one that was delayed replaces a newer version.
		Name:   "unchecked-version",
		Origin: string(zoo.DropRecheck),
		Check:  "linear",
		Edits:  []zoo.Edit{{File: "replica.go", Old: "r.registers[update.Key]) <= 0 {", New: "r.registers[update.Key]) <= 0 && false {"}},
	},
	{
		// A connection returns to the pool after a timeout, and the next call gets the previous call's reply.
		Name:   "late-reply",
		Origin: "https://github.com/ledgetech/lua-resty-http/issues/138",
		Check:  "dirty",
		Edits: []zoo.Edit{{File: "../internal/node/rpc.go", Old: `
	if err != nil {
		conn.Close()
`, New: `
	if netErr, ok := err.(net.Error); ok && netErr.Timeout() {
		p.release(conn)
		return nil, err
	}
	if err != nil {
		conn.Close()
`}},
	},
}
