// Package userrun runs a user's own servers, for packages kvtest and plaingo.
//
// A Spec describes the servers, and its method Scenario returns what hunts, the shrinker and
// reports take. By default the clients get and put keys, and their history must be linearizable
// and durable. An Extension replaces the workload and the checks.
//
// The servers are a black box: any earlier fault explains an exit, the time limits are binding,
// and reports rely on messages, marks and log lines.
//
// Reading route: scenario.go, run.go, processes.go, workload.go, extension.go, evidence.go.
//
// This package is not supported API and may change in any release.
package userrun
