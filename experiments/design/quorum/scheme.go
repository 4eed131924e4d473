package quorum

import (
	"errors"
	"regexp"
	"strconv"

	"tornpage/engine/quorum/member"
	"tornpage/experiments/harness/setting"
	"tornpage/experiments/scenario"
)

const (
	schemeKey       = "quorum.scheme"
	fullAndTailName = "full+tail"
	schemeForms     = "W/N, W/N+readR, " + fullAndTailName
)

var schemePattern = regexp.MustCompile(`^(\d)/(\d)(?:\+read(\d))?$`)

func readScheme(v *scenario.Values) member.Scheme {
	field := v.Config(schemeKey, "W/N or W/N+readR: the write and read quorums of 3 to 6 copies; full+tail: three of six hold only WAL").Sometimes(fullAndTailName, "3/4", "2/3", "3/3", "5/6")
	return setting.Parsed(field, member.FourOfSix, schemeForms, parseScheme)
}

// parseScheme reads a value of quorum.scheme, such as 5/6 or 4/6+read2.
func parseScheme(text string) (member.Scheme, error) {
	if text == fullAndTailName {
		return member.FullAndTail, nil
	}
	parts := schemePattern.FindStringSubmatch(text)
	if parts == nil {
		return 0, errors.New("want a write quorum such as 4/6, one with its read quorum such as 3/6+read4, or " + fullAndTailName)
	}

	write, _ := strconv.Atoi(parts[1])
	members, _ := strconv.Atoi(parts[2])
	read, err := strconv.Atoi(parts[3])
	if err != nil {
		// The smallest that meets every write quorum, unless a writer could then not restart on the nodes that it commits on.
		read = min(members-write+1, write)
	}

	return member.NewScheme(members, write, read)
}

// quorumSizes states the quorums of the named schemes independently of the engine, for the checks.
func quorumSizes(s member.Scheme) (write, read int) {
	if s > member.FullAndTail {
		return s.Quorums()
	}
	return [...]int{4, 3, 3, 2, 4}[s], [...]int{3, 2, 1, 2, 3}[s]
}

func writeQuorum(s member.Scheme) int {
	write, _ := quorumSizes(s)
	return write
}

func readQuorumSize(s member.Scheme) int {
	_, read := quorumSizes(s)
	return read
}

// smallestWriteQuorum differs from writeQuorum with full+tail, whose three full segments are a write quorum too.
func smallestWriteQuorum(s member.Scheme) int {
	if s == member.FullAndTail {
		return 3
	}
	return writeQuorum(s)
}

// dispensable returns how many members both a write and a recovery can do without.
func dispensable(s member.Scheme) int { return s.Size() - max(writeQuorum(s), readQuorumSize(s)) }

// overlaps reports whether every read quorum meets every write quorum.
func overlaps(s member.Scheme) bool { return writeQuorum(s)+readQuorumSize(s) > s.Size() }

// CanMissCommits reports whether the settings choose quorums with which a recovery can miss acknowledged commits.
func CanMissCommits(v *scenario.Values) bool { return !overlaps(readScheme(v)) }
