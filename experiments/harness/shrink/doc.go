// Package shrink implements tornpage/experiments/shrink, which documents it, for any run.Scenario.
//
// Reading route: shrink.go, search.go, passes.go, delays.go, seeds.go, slow.go, sample.go, size.go, without.go, chance.go.
package shrink
