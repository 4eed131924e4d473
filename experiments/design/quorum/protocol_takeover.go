package quorum

import (
	"bytes"
	"slices"

	"tornpage/engine/quorum/member"
	"tornpage/engine/quorum/node"
	"tornpage/engine/quorum/wire"
)

// takeover is what the storage nodes have answered to one writer in one epoch.
type takeover struct {
	checker      *protocolChecker
	writer       string
	epoch, owner uint64
	answers      []nodeAnswer             // by node
	fenced       map[uint32]*member.Group // by group: the members with which the writer first sent its history
}

type nodeAnswer struct {
	ended    bool            // the end of its list of segments has arrived
	listed   int             // how many segments the list has
	votes    map[uint32]bool // by group of each listed segment: whether it claims a vote
	fetched  map[uint32]bool // groups whose WAL it has sent completely
	longSent bool            // it has sent a message in pieces, which may have been such WAL
}

func (a *nodeAnswer) promised() bool { return a.ended && len(a.votes) >= a.listed }

func (t *takeover) begin(m *wire.Message, nodes int) {
	if m.Epoch == t.epoch && m.Owner == t.owner {
		return
	}
	*t = takeover{checker: t.checker, writer: t.writer, epoch: m.Epoch, owner: m.Owner, fenced: map[uint32]*member.Group{}}
	for range nodes {
		t.answers = append(t.answers, nodeAnswer{votes: map[uint32]bool{}, fetched: map[uint32]bool{}})
	}
}

func (t *takeover) record(from member.Node, m *wire.Message) {
	if t.answers == nil {
		return
	}
	switch a := &t.answers[from]; {
	case m.Kind == wire.Piece:
		a.longSent = true
	case m.Epoch != t.epoch:
	case m.Kind == wire.Found:
		a.fetched[m.Group] = a.fetched[m.Group] || m.Count == 0
	case m.Owner != t.owner:
	case m.Status != wire.Unknown:
		a.votes[m.Group] = a.votes[m.Group] || m.Status == wire.OK || m.Status == wire.Failed
	case !a.ended || int(m.Groups) < a.listed:
		a.ended, a.listed = true, int(m.Groups)
	}
}

// checkInstall verifies the history and membership that a writer sends to a node.
func (w *checkedWriter) checkInstall(to member.Node, m *wire.Message) {
	c, t := w.checker, w.takeover
	members, _, err := member.Decode(m.Config)
	if err != nil || lastEpoch(m.History) != m.Epoch || m.Epoch != t.epoch { // rule V7
		c.Fail("%s sent the history of epoch %d as that of epoch %d, after taking over epoch %d", w.Name(), lastEpoch(m.History), m.Epoch, t.epoch)
		return
	}
	if lastEpoch(w.history) != m.Epoch {
		w.history = slices.Clone(m.History)
	}
	c.showMembers(m.Group, &members, m.Epoch)
	g, known := c.volume.group(m.Group), c.register.publicationsBefore(m.Epoch)
	if members.Epoch == 1 && g.first[known] == nil {
		g.first[known] = slices.Clone(m.Config)
	} else if members.Epoch == 1 && !bytes.Equal(g.first[known], m.Config) { // rule V1
		c.Fail("%s begins group %d with other members than an earlier writer: %v", w.Name(), m.Group, &members)
	}
	if m.VDL >= node.First(m.Epoch) {
		return // it has opened
	}
	if m.Status == wire.OK && !t.answers[to].promised() { // rule V8
		c.Fail("%s claims to have read the WAL of %s, which has not answered its takeover", w.Name(), c.nodes[to].name)
	}
	t.checkTakeover(m.Group, &members)
}

// checkTakeover checks the voters of a group when the writer first acts on it, and returns the members at that time.
func (t *takeover) checkTakeover(group uint32, members *member.Group) *member.Group {
	if t.fenced[group] == nil {
		t.fenced[group] = members
		t.checkVoters(group, members)
	}
	return t.fenced[group]
}

// checkVoters verifies that a writer chose its history after reading a read quorum (rule V5).
// A node that has acknowledged WAL of the group, other than to later writers, counts only with a
// segment that votes (G4 and G5). The writer must also have found the newest membership (Q7).
func (t *takeover) checkVoters(group uint32, members *member.Group) {
	c, answers := t.checker, t.answers
	var voters []string
	votes := func(n member.Node) bool {
		a, first := &answers[n], c.nodes[n].segment(group).firstAckEpoch
		ok := a.promised() && (first == 0 || first > t.epoch || a.votes[group] && (a.fetched[group] || a.longSent))
		if ok {
			voters = append(voters, c.nodes[n].name)
		}
		return ok
	}
	if !c.quorums.isRead(members.Sets[0], votes) {
		c.Fail("%s took over group %d without a read quorum: only %v have promised, may vote and have sent their WAL", t.writer, group, voters)
	}
	for _, set := range members.Sets {
		if !c.quorums.isRead(set, func(n member.Node) bool { return answers[n].promised() }) {
			c.Fail("%s took over group %d without promises from a read quorum of each set of membership %d", t.writer, group, members.Epoch)
		}
	}
	if g := c.volume.group(group); members.Epoch < g.membership && t.epoch > max(lastEpoch(c.volume.history), g.adoptedIn) {
		c.Fail("%s took over group %d with membership %d, but membership %d is in force", t.writer, group, members.Epoch, g.membership)
	}
}

// checkAppend verifies that a group gets WAL only once a write quorum has synced the history and
// knows of the group (rule V9), and that the floor releases only what nobody needs (G3).
func (w *checkedWriter) checkAppend(m *wire.Message) {
	c := w.checker
	g := c.volume.group(m.Group)
	if installed := g.installed[m.Epoch]; len(m.Body) > 0 && !c.quorums.canWrite(installed) {
		c.Fail("%s sent WAL to group %d when %s had synced the history of epoch %d", w.Name(), m.Group, c.quorums.tooFew(installed), m.Epoch)
	}
	if len(m.Body) > 0 && !c.quorums.canWrite(g.knownTo) {
		c.Fail("%s sent WAL to group %d when %s had synced that the group exists", w.Name(), m.Group, c.quorums.tooFew(g.knownTo))
	}
	if m.Floor > m.VDL || m.VDL > c.volume.vdl {
		c.Fail("%s sent floor %v and durable point %v, but the WAL is durable only up to %v", w.Name(), m.Floor, m.VDL, c.volume.vdl)
	}
	if c.cfg.Scheme.Tails() == 0 || m.Epoch != w.epoch || int(m.Group) >= len(w.groups) || w.groups[m.Group] == nil {
		return
	}
	status, _ := w.writer.Group(m.Group)
	for _, full := range status.Members.Sets[0] {
		if scl := w.groups[m.Group].segments[full.Node].scl; !full.Tail && scl < g.lastDurable(m.Floor) {
			c.Fail("%s lets the tails of group %d drop WAL up to %v, but %s has acknowledged only %v", w.Name(), m.Group, m.Floor, c.nodes[full.Node].name, scl)
		}
	}
}
