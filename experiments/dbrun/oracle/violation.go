package oracle

import "tornpage/checkers"

// Violation is the error of a failed check, with the evidence for its verdict.
type Violation struct {
	Err      error
	Evidence checkers.Evidence
}

func (v Violation) Error() string { return v.Err.Error() }
