package volume

import (
	"errors"
	"fmt"

	"tornpage/engine/errkind"
	"tornpage/engine/objects"
)

// Register is the record that decides which zones of a volume are current. It is an object outside
// both zones, and changes only by compare-and-swap. The zero value is that of a new volume.
type Register struct {
	// Version grows with every write, so that a delayed compare-and-swap never matches again.
	Version uint64
	// Epoch is the newest that a writer has reserved.
	Epoch uint64
	// Alone is the volume server of the only current zone. Empty: both zones are current.
	Alone string
}

const (
	registerKey    = "zones"
	registerHeader = 16
)

func (r Register) encode() []byte {
	b := le.AppendUint64(nil, r.Version)
	b = le.AppendUint64(b, r.Epoch)
	return append(b, r.Alone...)
}

// DecodeRegister decodes the content of the register's object.
func DecodeRegister(b []byte) (Register, error) {
	if len(b) < registerHeader {
		return Register{}, errkind.Damagedf("volume: the register has %d bytes, want %d or more", len(b), registerHeader)
	}
	return Register{Version: le.Uint64(b), Epoch: le.Uint64(b[8:]), Alone: string(b[registerHeader:])}, nil
}

// readRegister returns the zero value if the volume has no register.
func (c *client) readRegister() (Register, error) {
	if c.store == nil {
		return Register{}, nil
	}

	b, err := c.store.Get(registerKey)
	if errors.Is(err, objects.ErrNotFound) {
		return Register{}, nil
	}
	if err != nil {
		return Register{}, err
	}
	return DecodeRegister(b)
}

// swapRegister stores this writer's epoch and the current zones, if the register still holds old.
// After an error, the write may have happened or may happen later.
func (c *client) swapRegister(old Register, alone string) error {
	if c.store == nil {
		return nil
	}
	defer c.store.Close() // an idle connection could break unnoticed, and delay the next swap

	next := Register{Version: old.Version + 1, Epoch: c.epoch, Alone: alone}
	if old.Version == 0 {
		return c.store.PutIfAbsent(registerKey, next.encode())
	}
	return c.store.PutIfMatch(registerKey, next.encode(), objects.ETagOf(old.encode()))
}

// publish blocks until the register names the current zones. It ends the process if a newer writer has reserved an epoch.
func (c *client) publish(alone string) {
	for ; ; c.m.Sleep(c.cfg.Retry) {
		old, err := c.readRegister()
		if err == nil && old.Epoch != c.epoch {
			c.m.Mark("volume.fenced")
			c.m.Exit(fmt.Errorf("volume: %w: the register has epoch %x, and this writer %x", ErrTakenOver, old.Epoch, c.epoch))
		}
		if err == nil && c.swapRegister(old, alone) == nil {
			return
		}
	}
}
