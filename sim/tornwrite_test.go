package sim_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/engine/host"
	"tornpage/sim"
)

func TestKillTearsOnlyAPendingWrite(t *testing.T) {
	appendPage := func(m host.Machine) {
		f, _ := m.Disk("data").Open("f", host.ClassData, true)
		f.WriteAt(make([]byte, 8192), 0)
		m.Mark("returned")
		idle(m)
	}

	for name, c := range map[string]struct {
		mark  string
		delay time.Duration
		size  int64
	}{
		"at the write":     {sim.MarkIOWrite, 0, 4096},
		"during its copy":  {sim.MarkIOWrite, time.Nanosecond, 4096},
		"after its return": {"returned", 0, 8192},
	} {
		cfg := configOf(1, node{"a", "z", appendPage})
		cfg.Machines[0].Disks[0].Config.KillTearsWrites = true
		l := newLab(t, cfg)
		l.OnMark(c.mark, "a", 1, func() {
			if c.delay == 0 {
				l.Kill("a")
			} else {
				l.At(l.Now()+c.delay, func() { l.Kill("a") })
			}
		})
		l.BootAll()
		l.must(t, time.Second)

		disk, _ := l.Disk("a-m", "data")
		f, err := disk.Open("f", false)
		require.NoError(t, err)
		require.Equal(t, c.size, f.Size(), name)
		require.Equal(t, c.size < 8192, len(l.TornWrites()) == 1, name)
	}
}
