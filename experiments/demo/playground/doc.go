// Package playground shows simulated runs in a browser.
//
// One viewer (web/) serves two purposes. A lecture page is a single file with a
// demo's recordings in it. The playground is a static site that produces recordings
// itself, by running the simulator as WebAssembly in a worker. The viewer draws only
// what a recording contains and knows no design by name.
//
// This package is not supported API and may change in any release.
//
// # Design decisions
//
//   - The viewer plays a recording, so stepping back is free and a lecture page needs no
//     simulator. An edit reruns the plan from the start.
//   - The inspector reruns the plan once, on the first selection, because the contents of all
//     pages would make every recording large. Causes come from a second worker.
//   - A followed write is a lesson that the worker makes on demand, from the inspector's steps and the recording.
//     The demos' player shows it. The course's lessons are made of the same scenes, when the site is built.
//   - A node's log is read from its disk writes, by record checksum. Rejected: an inspection
//     interface that every design must implement.
//   - The trade-off page stores the model's inputs, because pilot runs take too long in a
//     browser. The formulas run in Go only.
//   - The browser gets two builds. Scenarios that link the SQL parser are registered in
//     registry_sql.go and downloaded on demand.
package playground
