//go:build linux && (amd64 || arm64) && !tornpage_guest

package plaingo

import (
	"time"

	"tornpage/engine/host"
)

// Marks that the traffic gives rise to.
const (
	// markServed is reached once, by the client that gets the first answer.
	markServed = "clients.served"
	// markLeader is reached by a server when it begins to act as the leader. It is reached again
	// now and then while that lasts, because the traffic does not show whether it was elected anew.
	markLeader = "leader.detected"
	// markElectionMessage is reached after a follower has sent to another follower for the first
	// time in a while. In most protocols that is a request for a vote, or the answer to one.
	markElectionMessage = "election.message"
)

// leaderStreak is how many exchanges in a row a server must lead to count as the leader.
const leaderStreak = 3

// leaderDetector guesses which server leads, without knowing the protocol: in an exchange with a
// follower, a leader sends more than it gets back. A server that gets no answers leads no exchange.
// A wrong guess only aims a fault at another server.
type leaderDetector struct {
	silence time.Duration // after which a message between followers is a markElectionMessage
	repeat  time.Duration // after which the same leader reaches markLeader again

	leader     string
	detectedAt time.Duration
	candidate  string // has led the latest exchanges
	streak     int
	links      map[[2]string]*link // by sender and receiver
}

// link is one direction between two servers.
type link struct {
	burst    int  // bytes in the latest series of messages that no answer interrupted
	answered bool // the other server has sent since
	lastSent time.Duration
}

func (d *leaderDetector) link(from, to string) *link {
	if d.links == nil {
		d.links = map[[2]string]*link{}
	}
	key := [2]string{from, to}
	if d.links[key] == nil {
		d.links[key] = &link{lastSent: -d.silence}
	}
	return d.links[key]
}

// observe records a message, and returns the mark that its sender has reached, or "".
func (d *leaderDetector) observe(now time.Duration, from, to string, size int) (mark string) {
	out, back := d.link(from, to), d.link(to, from)
	if from != d.leader && to != d.leader && now-out.lastSent >= d.silence {
		mark = markElectionMessage
	}
	if out.answered {
		if out.burst > back.burst && back.burst > 0 && d.leadsExchange(now, from) {
			mark = markLeader
		}
		out.burst, out.answered = 0, false
	}
	out.burst += size
	out.lastSent = now
	back.answered = true
	return mark
}

// leadsExchange reports whether the server thereby reaches markLeader.
func (d *leaderDetector) leadsExchange(now time.Duration, server string) bool {
	if server != d.candidate {
		d.candidate, d.streak = server, 0
	}
	d.streak++
	if d.streak < leaderStreak || server == d.leader && now < d.detectedAt+d.repeat {
		return false
	}
	d.leader, d.detectedAt = server, now
	return true
}

// forget is called when a server's process ends.
func (d *leaderDetector) forget(server string) {
	if d.leader == server {
		d.leader, d.candidate = "", ""
	}
}

// observeTraffic returns the kernel's Config.OnSend for a server, or nil if the plan does not wait for these marks.
func (w *world) observeTraffic(m host.Machine) func(to string, size int) {
	if !w.awaited[markLeader] && !w.awaited[markElectionMessage] {
		return nil
	}
	return func(to string, size int) {
		if to == m.Name() || w.server(to) == nil {
			return
		}
		mark := w.leaders.observe(m.Now(), m.Name(), to, size)
		if mark == markLeader {
			m.Logf("acts as the leader, judging by its traffic")
		}
		w.reachIfAwaited(m, mark)
	}
}

// reachIfAwaited reaches one of the simulator's own marks. Each mark is an event, so reaching
// those that the plan does not wait for would renumber the events of plans that users have saved.
func (w *world) reachIfAwaited(m host.Machine, mark string) {
	if w.awaited[mark] {
		m.Mark(mark)
	}
}
