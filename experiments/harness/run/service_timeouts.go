package run

import (
	"slices"
	"time"

	"tornpage/faults"
)

// This file keeps the check "service" from blaming the database for a client timeout that is too short or too long.

// makePatient raises the clients' timeouts and restarts the clock, once in a run. It is called if the server
// commits while their requests fail. It may then only be slow, which patient clients will show.
func (s *serviceChecker) makePatient() {
	s.isPatient = true
	for _, c := range s.x.Clients {
		c.MinTimeout = max(c.MinTimeout, s.x.ProgressBound())
	}
	for kind := range s.period.streaks {
		s.period.streaks[kind] = failureStreak{lastSuccess: s.x.World.Now()}
	}
}

// waitsForLostServers is how long a client may wait for writers and proxies that no longer answer, while
// another one would: one timeout for each. Without such another one, patient clients excuse nothing.
func (s *serviceChecker) waitsForLostServers() time.Duration {
	x := s.x
	for _, b := range x.Recorder.History.Boots {
		if !b.Follower {
			s.noteWriter(b.Host)
		}
	}

	var timeout time.Duration
	lost := map[string]bool{}
	for _, c := range x.Clients {
		timeout = max(timeout, c.Backoff(x.Settings.Timeout))
		for _, server := range s.writers {
			silences := func(a faults.Action) bool {
				return faults.Silences(a, server, c.Name, faults.OnSim{World: x.World}.Under)
			}
			if slices.ContainsFunc(s.period.began, silences) {
				lost[server] = true
			}
		}
	}

	if len(lost) == len(s.writers) {
		return 0
	}
	return time.Duration(len(lost)) * timeout
}

func (s *serviceChecker) noteWriter(server string) {
	if server != "" && !slices.Contains(s.writers, server) {
		s.writers = append(s.writers, server)
	}
}
