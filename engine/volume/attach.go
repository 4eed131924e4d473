package volume

import (
	"slices"

	"tornpage/engine/host"
)

// Attach gives a machine some or all of whose disks are on a volume. All else is
// m's. Nothing blocks before the first call of such a disk.
//
// It is one boot's: what is not synced dies with the process, where a real
// machine's page cache would die with the machine.
func Attach(m host.Machine, cfg Config) host.Machine { return NewAttachment(m, cfg) }

// Attachment is the machine that Attach returns.
type Attachment struct {
	host.Machine
	c *client
}

// NewAttachment is Attach for callers that need the state of the volume.
func NewAttachment(m host.Machine, cfg Config) Attachment {
	return Attachment{m, newClient(m, cfg.withDefaults())}
}

// Epoch orders the writers of a volume. It is valid from the mark volume.attached on.
func (a Attachment) Epoch() uint64 { return a.c.epoch }

// Stalled reports whether a writer in the other zone might do better: Config.Volume is stale, is not attached, is
// unreachable, or has writes outstanding and has acknowledged none for Config.Silence.
func (a Attachment) Stalled() bool {
	c := a.c
	if c.alone || c.consulting { // the other zone is stale, or is the one that does not answer
		return false
	}
	return c.home.link == nil || c.home.acked < c.home.sent && c.m.Now()-c.lastAck > c.cfg.Silence
}

// Disk implements host.Machine. A volume has a disk of every name.
func (a Attachment) Disk(name string) host.Disk {
	if len(a.c.cfg.Disks) > 0 && !slices.Contains(a.c.cfg.Disks, name) {
		return a.Machine.Disk(name)
	}
	return disk{a.c, name + "/"}
}
