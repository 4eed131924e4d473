package cache

import "tornpage/engine/db"

// decorator forwards everything that the cache uses of the writer's backend.
type decorator struct {
	db.Backend
	db.Sessions
}

func decorate(backend db.Backend) decorator { return decorator{backend, backend.(db.Sessions)} }

func (d decorator) Vouch() bool {
	voucher, ok := d.Backend.(db.Voucher)
	return !ok || voucher.Vouch()
}
