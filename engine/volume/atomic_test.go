package volume_test

import (
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/engine/host"
	"tornpage/engine/page"
	"tornpage/engine/volume"
	"tornpage/sim"
)

func TestOnlySmallBlocksTearPages(t *testing.T) {
	torn := map[int]int{}
	for _, blockSize := range []int{4096, page.Size} {
		for at := time.Duration(0); at < 2*time.Millisecond; at += 50 * time.Microsecond {
			if sizeAfterPowerCut(t, blockSize, at)%page.Size != 0 {
				torn[blockSize]++
			}
		}
	}

	require.Positive(t, torn[4096])
	require.Zero(t, torn[page.Size])
}

// sizeAfterPowerCut cuts the power a given time into an append of whole pages, and returns how much of it survives.
func sizeAfterPowerCut(t *testing.T, blockSize int, after time.Duration) int64 {
	const appendAt = 100 * time.Millisecond
	cfg := sim.Config{Seed: uint64(after)}
	v := chain(&cfg, "vol", 0, small(0))
	v.BlockSize = blockSize

	size := int64(-1)
	client := func(m host.Machine) error {
		disk := volume.Attach(m, v).Disk("data")
		f, err := disk.Open("pages", host.ClassData, m.Boot() == 1)
		if err = errors.Join(err, disk.SyncDir()); err != nil {
			return err
		}
		if m.Boot() > 1 {
			size, err = f.Size()
			return err
		}

		m.Sleep(appendAt - m.Now())
		_, err = f.WriteAt(make([]byte, 64*page.Size), 0)
		return errors.Join(err, f.Sync())
	}
	cfg.Machines = append(cfg.Machines, sim.Machine{Name: "client-m", Zone: "a"})
	cfg.Hosts = append(cfg.Hosts, sim.Host{Name: "client", Machine: "client-m", Boot: func(m host.Machine) {
		if err := client(m); err != nil {
			t.Error(err)
		}
	}})

	w, err := sim.New(cfg)
	require.NoError(t, err)
	defer w.Close()

	w.BootAll()
	w.Run(appendAt + after)
	w.PowerOff("client-m")
	w.PowerOff("vol-m")
	w.PowerOn("vol-m")
	w.PowerOn("client-m")
	w.Run(time.Second)

	require.GreaterOrEqual(t, size, int64(0))
	return size
}
