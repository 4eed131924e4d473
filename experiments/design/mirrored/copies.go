package mirrored

import (
	"fmt"
	"hash/crc32"
	"slices"

	"tornpage/engine/host"
	"tornpage/engine/volume"
	"tornpage/experiments/design/internal/watch"
	"tornpage/experiments/scenario"
)

// fileList has the number, size and checksum of each file of a volume server.
type fileList []string

// watchCopies returns the machine of a volume server, with a check that a whole copy has exactly the files
// of its source (rule V3). Otherwise a wrong copy would show only if the writer came to read from it.
func (c *zoneChecker) watchCopies(m host.Machine, port host.Port) host.Machine {
	// The check reads the disks from outside, and equal files have different ciphertexts.
	if c == nil || c.env.Mode != scenario.Checked || c.env.Hardware.Encrypted {
		return m
	}

	tapped := watch.Conns(m, port, func(peer host.Addr) watch.Tap {
		return watch.Tap{Sending: func(b []byte) {
			if message, _ := volume.DecodeMessage(b); message.Kind == "copy" { // the files stand still until it is sent
				c.offered[m.NameOf(peer)] = append(c.offered[m.NameOf(peer)], c.listFiles(m.Name()))
			}
		}}
	})
	return scenario.OnMark(tapped, func(mark string) {
		if mark == "volume.copied" {
			c.checkCopy(m.Name())
		}
	})
}

// checkCopy accepts any copy that was sent to a server, because an earlier one can still be on its way.
func (c *zoneChecker) checkCopy(server string) {
	files, offered := c.listFiles(server), c.offered[server]
	isEqual := func(source fileList) bool { return slices.Equal(source, files) }
	if len(files) == 0 || slices.ContainsFunc(offered, isEqual) { // without files, its disk has just been replaced
		return
	}

	source := offered[len(offered)-1]
	c.Fail("%s has copied the volume, but has the files %v in place of %v", server, files.without(source), source.without(files))
}

func (l fileList) without(other fileList) fileList {
	return slices.DeleteFunc(slices.Clone(l), func(file string) bool { return slices.Contains(other, file) })
}

// listFiles lists the oldest generation of files on a server's disk. A newer one is an unfinished copy.
func (c *zoneChecker) listFiles(server string) (files fileList) {
	disk, _ := c.env.World.Disk(scenario.MachineOf(server), volumeDisk)
	oldest := -1
	for _, name := range disk.List() {
		var generation int
		var number uint64
		if _, err := fmt.Sscanf(name, "data-%d-%x", &generation, &number); err != nil || oldest >= 0 && generation > oldest {
			continue
		}
		if generation != oldest {
			files, oldest = nil, generation
		}

		content := make([]byte, disk.SizeOf(name))
		disk.Peek(name, content, 0)
		files = append(files, fmt.Sprintf("%x (%d bytes, checksum %08x)", number, len(content), crc32.ChecksumIEEE(content)))
	}

	slices.Sort(files)
	return files
}
