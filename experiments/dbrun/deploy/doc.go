// Package deploy runs the database on real operating system processes. Run kills and restarts them,
// merges their journals and checks the result; see experiments.Deploy. Servers builds a design for
// outside clients.
//
// Reading route: deploy.go, run.go, process.go; child.go with board.go; merge.go; served.go.
//
// This package is not supported API and may change in any release.
package deploy
