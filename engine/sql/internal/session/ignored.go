package session

import (
	"maps"

	"tornpage/engine/sql/internal/pgerr"
)

// Ignored counts, by command, the statements that the session accepted without effect,
// such as COMMENT.
func (s *Session) Ignored() map[string]int { return maps.Clone(s.ignored) }

// noteIgnored counts statements for Ignored, and notifies the client of the session's first.
// The notice is a warning because a dump hides anything less.
func (s *Session) noteIgnored(commands []string) {
	for _, command := range commands {
		if s.ignored == nil {
			s.ignored = map[string]int{}
			s.ctx.Notice(pgerr.New(pgerr.Warning, "%s is accepted without effect", command).WithSeverity("WARNING").
				WithHint("Later statements of this session that are accepted without effect get no warning. engine/sql/README.md lists them."))
		}
		s.ignored[command]++
	}
}
