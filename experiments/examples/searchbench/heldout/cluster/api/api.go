// Package api has the method that clients call on the coordinator.
package api

import "tornpage/experiments/examples/searchbench/internal/node"

// Statement stores Value under Key. If Value is empty, it reads Key.
type Statement struct{ Key, Value string }

// Result is the outcome of a transaction.
type Result struct {
	Committed bool
	Reads     []string // in the order of the statements
}

// Execute runs statements as one transaction. After an error it may or may not commit.
const Execute node.Method[[]Statement, Result] = "execute"
