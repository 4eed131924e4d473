package setting_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"tornpage/engine/host"
	"tornpage/experiments/harness/setting"
	"tornpage/faults"
	"tornpage/sim"
)

func measuredValues(t *testing.T, params, config string) *setting.Values {
	p, err := faults.Parse("", "tornpage plan 1\nscenario local/tpcb measure=on "+params+"\nconfig "+config+"\nseed 1\n")
	require.NoError(t, err)
	return setting.NewValues(p, nil)
}

func TestDiskRolesInherit(t *testing.T) {
	v := measuredValues(t, "", "disk.sync=1ms disk.iops=500 disk.wal.sync=2ms disk.wal.mbps=12.5 disk.data.mbps=100 "+
		"disk.storage.sync=4ms disk.storage.mbps=50 disk.safekeeper.sync=3ms")
	const nvmeIOPS = 38_000 // a storage service inherits nothing from the database server
	for role, want := range map[string][3]int64{
		"wal": {2, 12_500_000, 500}, "data": {1, 100_000_000, 500}, "volume": {2, 12_500_000, 500},
		"safekeeper": {3, 50_000_000, nvmeIOPS}, "pageserver": {4, 50_000_000, nvmeIOPS},
	} {
		disk := setting.ReadRole(v, role).Disk
		assert.Equal(t, time.Duration(want[0])*time.Millisecond, disk.MeanSync(), role)
		assert.Equal(t, want[1], disk.WriteBytes, role)
		assert.Equal(t, want[2], disk.WriteIOPS, role)
	}
	require.NoError(t, v.Err(setting.Common()))

	scaled := setting.ReadRole(measuredValues(t, "", "disk.wal.sync=2ms disk.wal.mbps=10 disk.sync-tail=4 cost.disk=200"), "wal").Disk
	assert.InEpsilon(t, 4*time.Millisecond, scaled.MeanSync(), 0.001)
	assert.EqualValues(t, 16*time.Millisecond, scaled.Sync[3])
	assert.EqualValues(t, 5_000_000, scaled.WriteBytes)
}

// The profile's flush time is an assumption, so it must be possible to replace only that.
func TestSyncReplacesTheFlushTimeOfGP3(t *testing.T) {
	assumed := setting.ReadRole(measuredValues(t, "", "disk.profile=gp3"), "wal").Disk
	stated := setting.ReadRole(measuredValues(t, "", "disk.profile=gp3 disk.sync=2ms"), "wal").Disk

	assert.EqualValues(t, 550*time.Microsecond, assumed.Write[1]+assumed.Barrier[1])
	assert.Equal(t, 2*time.Millisecond, stated.MeanSync())
	assert.Equal(t, assumed.WriteIOPS, stated.WriteIOPS)
}

func TestBadFractionsAreRefused(t *testing.T) {
	for _, text := range []string{"disk.wal.mbps=fast", "disk.wal.mbps=-1", "disk.mbps=0.0001", "cpu.compute.speed=0", "disk.sync-tail=0.5"} {
		key, _, _ := strings.Cut(text, "=")
		assert.ErrorContains(t, measuredValues(t, "", text).Err(setting.Common()), key)
	}
}

func TestCPURoles(t *testing.T) {
	statement := func(params, config, role string) int64 {
		return setting.ReadRole(measuredValues(t, params, config), role).Costs[host.WorkStatement]
	}
	alone := statement("clients=1", "cores=1", "compute")
	assert.Equal(t, alone, statement("clients=8", "cores=8", "compute"))
	assert.InDelta(t, 66_000, statement("clients=128", "cores=2", "compute"), 1000)
	assert.Equal(t, statement("clients=64", "cores=1", "compute"), statement("clients=4096", "cores=1", "compute"), "no extrapolation")
	assert.Equal(t, 2*alone, statement("clients=1", "cpu.storage.speed=0.5", "pageserver"))
	assert.Equal(t, alone, statement("clients=1", "cpu.storage.speed=0.5", "wal"))
}

func TestStatementCost(t *testing.T) {
	for _, c := range []struct {
		params, config string
		want           time.Duration
	}{
		{"clients=100", "cpu.statement=40us", 40 * time.Microsecond},
		{"clients=100", "cpu.statement=40us cpu.plan=9us", 40 * time.Microsecond},
		{"sql.protocol=simple", "cpu.statement=40us cpu.plan=9us", 49 * time.Microsecond},
		{"clients=1000", "cpu.statement=40us cpu.connection=3ns", 43 * time.Microsecond},
		{"sql.protocol=simple", "cpu.statement=40us cpu.plan=10us cost.cpu=200", 100 * time.Microsecond},
	} {
		assert.EqualValues(t, c.want, setting.ReadRole(measuredValues(t, c.params, c.config), "compute").Costs[host.WorkStatement], c)
	}
}

func TestContentionIsCalibratedOrAbsent(t *testing.T) {
	contention := func(config string) sim.Contention {
		return setting.Contention(setting.ReadHardware(measuredValues(t, "", config)))
	}
	calibrated := contention("cores=2")
	assert.Positive(t, calibrated.Percent)
	assert.Equal(t, sim.Contention{Percent: calibrated.Percent, Wait: 2 * calibrated.Wait, Recheck: 2 * calibrated.Recheck, InsertAtOnce: true}, contention("cost.cpu=200"))
	assert.Zero(t, contention("cpu.statement=40us"))
	assert.Zero(t, contention("costs=nominal"))

	hunt, err := faults.Parse("", "tornpage plan 1\nscenario local/tpcb\nconfig costs=calibrated\nseed 1\n")
	require.NoError(t, err)
	assert.Zero(t, setting.Contention(setting.ReadHardware(setting.NewValues(hunt, nil))))
}
