// Package runner has the types that package experiments exports, which documents their promises.
//
// Those types show the database: a Scenario has a Design, and a Result has the engine's counters.
// The packages run, search and triage must not link the database, so they have plain types of
// their own, and this package converts between the two. It also composes a design and a workload
// into a Scenario, and chooses the kind of run for a plan.
//
// It imports no design, workload or registry: what a scenario knows of those is its Catalog.
//
// Reading route: scenario.go, start.go, result.go; settings.go and tuner.go; custom.go; search.go.
package runner
