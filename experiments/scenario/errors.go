package scenario

import (
	"slices"

	"tornpage/engine/errkind"
)

// ErrorIs reports whether a server's error is one of targets, as errkind.Is decides. Its text never counts.
func ErrorIs(err error, targets ...error) bool {
	return slices.ContainsFunc(targets, func(target error) bool { return errkind.Is(err, target) })
}
