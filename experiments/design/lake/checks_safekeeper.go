package lake

import (
	"cmp"
	"fmt"
	"slices"

	"tornpage/engine/lake"
	"tornpage/engine/lake/config"
	"tornpage/engine/wal"
)

// safekeeperReplied records what a safekeeper has promised, and verifies that it
// still has the WAL that uploaded layers do not cover.
func (c *checker) safekeeperReplied(s config.SafekeeperState) {
	l := c.log(s.Timeline)
	if len(l.replied) == 0 {
		l.start = s.StartLSN
	}
	c.requireSynced(s, l.replied[s.Copy])
	l.granted[s.Copy], l.replied[s.Copy], c.journals[s.Node].replied = l.replied[s.Copy].Term, s, s
	if archived := l.archivedFrom(l.start); s.StartLSN > archived {
		c.fail(checkRetention, s.Timeline, "%s removed the WAL below %v, but the archive ends at %v", s.Node, s.StartLSN, archived)
	}
	if uploaded := slices.Min(l.uploaded); s.StartLSN > max(l.start, uploaded) {
		c.fail(checkRetention, s.Timeline, "%s removed the WAL below %v, but the uploaded layers of a shard end at %v", s.Node, s.StartLSN, uploaded)
	}
}

// safekeeperRestarted verifies that a safekeeper has kept its promises. It may have
// lost the whole copy, which is then replaced.
func (c *checker) safekeeperRestarted(s config.SafekeeperState) {
	switch was := c.log(s.Timeline).replied[s.Copy]; {
	case s.Term < was.Term:
		c.fail(checkElections, s.Timeline, "%s had accepted term %d, but restarted in term %d", s.Node, was.Term, s.Term)
	case s.Generation < was.Generation:
		c.fail(checkElections, s.Timeline, "%s had accepted membership %d, but restarted with membership %d", s.Node, was.Generation, s.Generation)
	case cmp.Or(cmp.Compare(s.LeaderTerm, was.LeaderTerm), cmp.Compare(s.FlushLSN, was.FlushLSN)) < 0:
		c.fail(checkLogs, s.Timeline, "%s had acknowledged %v in term %d, but restarted with %v in term %d", s.Node, was.FlushLSN, was.LeaderTerm, s.FlushLSN, s.LeaderTerm)
	}
}

// laggingSafekeeper implements Topology.LaggingCopy for the main timeline.
func (c *checker) laggingSafekeeper(lsn wal.LSN) string {
	return laggingMember(&c.cfg, c.log(lake.Main).safekeepers, lsn)
}

func laggingMember(cfg *lake.Config, reached map[string]wal.LSN, lsn wal.LSN) string {
	behind := slices.DeleteFunc(slices.Clone(cfg.Safekeepers), func(node string) bool { return reached[node] >= lsn })
	if len(cfg.Safekeepers)-len(behind) >= cfg.Quorum.Members {
		return ""
	}
	return fmt.Sprintf("a member among the safekeepers %v", behind)
}
