// Package server runs one database server in a simulated world for experiments
// that ask how much it writes, how long it takes, and what it makes of damage.
//
// This package is not supported API and may change in any release.
//
// # Model
//
// A server is one process, the engine on storage local, on a machine with two
// disks, "wal" and "data"; or on another storage, with the machines that it needs
// (Config.Storage). Whoever runs it is outside the world: Do puts a
// function into the process as a task and lets the world run until it has
// returned, so that an experiment is a sequence of steps. Clients are sessions
// that such a function opens; there is no network.
//
//	s, err := server.New(server.Config{...})
//	err = s.Boot()                        // recovers, or refuses
//	err = s.Do(func(t server.Task) error { … t.Engine.NewSession() … })
//	s.Shutdown(); img := s.Image()        // a data set that others start from
//	s.Kill(); s.PowerOff()                // and Boot again
//
// # Promises
//
//   - The same configuration and steps give the same bytes and times.
//   - Servers that start from one image share its bytes until they write, so
//     that a large data set is filled once.
//
// # Not promised
//
//   - That anything is checked. Experiments compare; scenarios have checkers.
package server
