// Package runner composes a design and a workload into a Scenario, and chooses the kind of run for a plan.
// Scenario.Harness gives it to the packages that search, shrink and explain.
//
// It imports no design, workload or registry: what a scenario knows of those is its Catalog.
//
// Reading route: scenario.go, start.go; settings.go and tuner.go; custom.go.
//
// This package is not supported API and may change in any release.
package runner
