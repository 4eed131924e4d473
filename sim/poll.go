package sim

// pollEvents is the number of events between two calls of the poll function.
const pollEvents = 1024

// SetPoll makes Run call f regularly, so that f can end it with Stop. Unlike an
// OnEvent trigger, polling does not affect how tasks share cores.
func (w *World) SetPoll(f func()) { w.poll = f }

// PollAgain makes Run call that function after the next event.
func (w *World) PollAgain() { w.pollAt = 0 }

func (w *World) pollIfDue() {
	if w.poll != nil && w.log.N() >= w.pollAt {
		w.pollAt = w.log.N() + pollEvents
		w.poll()
	}
}
