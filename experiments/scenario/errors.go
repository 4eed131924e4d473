package scenario

import (
	"regexp"
	"slices"
	"strings"

	"tornpage/engine/errkind"
)

// The words by which an error without a kind reports a bad page, or any other damage.
var (
	badPageWords = regexp.MustCompile(`(rebuild|restore) the page|do not belong together`)
	damageWords  = regexp.MustCompile(`damaged|checksum|no chunk begins|cut short|CRC|magic|\blost\b|is gone|` +
		`restore .* from a (copy|backup)|attach the disk`)
)

// ErrorIs reports whether a server's error is one of targets, as errkind.Is decides.
// Unless TypedErrors is set, it is enough that the error's text says so.
func (e *Env) ErrorIs(err error, targets ...error) bool {
	return slices.ContainsFunc(targets, func(target error) bool {
		return errkind.Is(err, target) || !e.TypedErrors && mentions(err.Error(), target)
	})
}

func mentions(text string, target error) bool {
	switch target {
	case errkind.ErrBadPage:
		return badPageWords.MatchString(text)
	case errkind.ErrDamaged:
		return damageWords.MatchString(text)
	}
	return strings.Contains(text, target.Error())
}
