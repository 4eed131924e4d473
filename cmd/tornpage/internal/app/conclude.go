package app

import (
	"errors"

	"tornpage/checkers"
	"tornpage/internal/pass"
)

// Conclude ends a command with the worst result of its checks. If they all hold, any gap makes it inconclusive.
func Conclude(worst checkers.Result, gaps pass.Gaps) error {
	if worst != checkers.Broken && len(gaps) > 0 {
		return &ExitError{Code: ExitUnknown, Err: errors.New(gaps.String())}
	}
	return Ended(CodeOf(worst))
}
