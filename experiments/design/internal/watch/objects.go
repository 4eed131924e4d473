package watch

import (
	"tornpage/engine/host"
	"tornpage/engine/objects"
)

// Objects returns a machine for an object store that reports each put and delete when its
// request arrives. The function that changing returns, if not nil, is called when the store
// confirms the change. The change takes effect in between, or perhaps never without that call.
func Objects(m host.Machine, cfg objects.Config, changing func(from string, c objects.Change) (done func())) host.Machine {
	return Conns(m, cfg.ListenPort(), func(peer host.Addr) Tap {
		pending := map[uint64]func(){}
		return Tap{
			Received: func(b []byte) {
				if c, ok := objects.DecodeChange(b); ok {
					pending[c.ID] = changing(m.NameOf(peer), c)
				}
			},
			Sending: func(b []byte) {
				id, succeeded := objects.DecodeResult(b)
				if done := pending[id]; done != nil && succeeded {
					done()
				}
				delete(pending, id)
			},
		}
	})
}
