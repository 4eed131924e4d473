// Package bundle implements tornpage/experiments/bundle, which documents the format. It is
// separate so that plaingo can write bundles without linking the database.
//
// Reading route: bundle.go, text.go, parse.go; verdicts.go; course.go; record.go,
// tell.go, environment.go.
package bundle
