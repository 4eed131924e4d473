package storytest

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"tornpage/experiments/harness/story"
	"tornpage/internal/testtier"
)

// lakeStall destroys two of three safekeepers while the third is cut off.
const lakeStall = `tornpage plan 1
scenario lake/register clients=2 ops=60 think=4ms
seed 1
at 60ms for 200ms cut db <-> sk3
at 60ms for 200ms cut sk1 <-> sk3
at 60ms for 200ms cut sk2 <-> sk3
at 100ms for 50ms power-off sk1-m
at 100ms for 50ms power-off sk2-m
at 100ms for 50ms power-off db-m
at 105ms disk sk1-m/data lose
at 105ms disk sk2-m/data lose
`

// tellWithoutCause omits the reruns that find a cause. They are slow for a stall, because each waits for its time limit.
func tellWithoutCause(t *testing.T, text string) *story.Story {
	t.Helper()
	sc, p := scenarioOf(t, text)
	s, err := story.Tell(sc.Harness(), p, story.More{NoReruns: true})
	require.NoError(t, err)
	return s
}

func timeline(s *story.Story) string {
	var b strings.Builder
	for _, e := range s.Told {
		fmt.Fprintln(&b, e.Text, e.More)
	}
	return b.String()
}

func TestStallNamesItsDependency(t *testing.T) {
	testtier.FullOnly(t)
	assert.Equal(t, "The database stalls: it needs 2 of 3 safekeepers; sk1 and sk2 have lost their disks.", tellWithoutCause(t, lakeStall).Verdict.What)
	assert.Equal(t, "The database stalls: it needs 3 of 6 storage nodes; s1, s2, s3 and s4 have lost their disks.",
		tellWithoutCause(t, quorum).Verdict.What)
}

func TestStallNamesAnEndlessFault(t *testing.T) {
	const plan = "tornpage plan 1\nscenario local/register ops=20\nseed 1\nat 10ms "
	assert.Contains(t, tellWithoutCause(t, plan+"cut c1 <-> db").Verdict.What, "ran out of time, and the plan never ends step 1 (cut c1 <-> db)")
	assert.Regexp(t, `^db fails to start: .* Also, the plan never ends step 1`, tellWithoutCause(t, plan+"disk db-m/wal eio-write").Verdict.What)
}

// The cut never ends, so the report must not count the time from the end of the faults.
func TestLaggingNodeBehindAnEndlessCut(t *testing.T) {
	s := tellWithoutCause(t, "tornpage plan 1\nscenario quorum/register ops=10\nconfig quorum.spares=0 quorum.rebuild=0s\nseed 1\nat 100ms cut s1 -> db\n")
	assert.Regexp(t, `s1, .* still lacks the commit at \S+ after 10s to catch up`, timeline(s))
}

func TestTimelineOfAStall(t *testing.T) {
	testtier.FullOnly(t)
	s := tellWithoutCause(t, lakeStall)
	text := timeline(s)
	assert.Regexp(t, `sk1-m(,| and) sk2-m.* lose power`, text)
	assert.Contains(t, text, "Disk sk1-m/data is lost and replaced by an empty one. Likewise sk2-m/data.")
	assert.Contains(t, text, "the link db <-> sk3")
	assert.NotContains(t, text, "end of every run", "the final power cut follows the stall")
	assert.Contains(t, s.Beyond, "not on 2 (sk1-m/data, sk2-m/data)")
	assert.Contains(t, s.Idle, "branch1")
	assert.False(t, slices.ContainsFunc(s.Lanes, func(l story.Lane) bool { return l.Name == "branch1" }))
	assert.Contains(t, page(t, s), "idle lanes folded")
}

func TestFinalPowerCutIsOneStep(t *testing.T) {
	testtier.FullOnly(t)
	plan := "tornpage plan 1\nscenario quorum/register clients=2 ops=30 think=4ms\nconfig quorum.spares=0 quorum.rebuild=0s\nseed 1\n"
	for node := 1; node <= 6; node++ {
		plan += fmt.Sprintf("at 1ms disk s%d-m/hotlog lost-sync\n", node)
	}
	s := tell(t, plan)
	text := timeline(s)
	assert.Equal(t, 1, strings.Count(text, "lose power"), text)
	assert.NotContains(t, text, "/pages", "only disks that lost data are named")
	assert.Contains(t, text, "Likewise s2-m/hotlog, s3-m/hotlog, s4-m/hotlog, s5-m/hotlog and s6-m/hotlog.")
	assert.Empty(t, s.Cause, "the reruns do not decide which disks it takes")
	assert.Contains(t, s.Beyond, "quorum does not tolerate lost-sync")
}

func TestRepeatedFailoverQuotesItsError(t *testing.T) {
	s := tellWithoutCause(t, "tornpage plan 1\nscenario mirrored/register\nconfig mirrored.failover=on cluster.lease=1ms restart.stop-loop=on\nseed 1\nat 0s for 1ms clock db-m skew=1ms")
	assert.Contains(t, s.Verdict.What, "the monitor has given this instance another role")
}

func TestStallWithAShortBeatNamesTheSetting(t *testing.T) {
	testtier.FullOnly(t)
	const plan = "tornpage plan 1\nscenario mirrored/register clients=2\nconfig mirrored.failover=on net.cross=8ms cluster.beat=10ms cluster.lease=50ms\nseed 1\n"
	const harmlessFault = "at 0s link db -> c2 delay=1ms"
	assert.Contains(t, tell(t, plan+harmlessFault).Cause, "net.cross=8ms")
}

func TestLostObjectStoreIsExcessive(t *testing.T) {
	testtier.FullOnly(t)
	s := tellWithoutCause(t, "tornpage plan 1\nscenario lake/register\nseed 1\nat 500ms disk store-m/objects lose")
	assert.Equal(t, `step 1, "at 500ms disk store-m/objects lose": lake assumes that store-m/objects loses nothing`, s.Beyond)
}

func TestToleratedFaultsAreNotCalledExcessive(t *testing.T) {
	s := tell(t, refused)
	assert.Empty(t, s.Beyond)
	assert.NotContains(t, s.Idle, "db-m/data", "a disk that lost data is not idle")
	assert.Regexp(t, `^db fails to start: checksum mismatch in page \d+ of table \d+\.$`, s.Verdict.What)
	assert.Contains(t, s.Cause, "a torn page; the setting fpw=off")
}

// Without its one fault this plan fails too, because the final power cut then tears the page.
func TestReplaceablePowerCutIsNotDecisive(t *testing.T) {
	s := tell(t, `tornpage plan 1
scenario local/register clients=1 keys=16 writes=100 ops=3 mix=groups group=16 after=0
config rows.per-page=1 checkpoint.records=10 fpw=off sched=order
seed 2
after 33 io.write for 40us power-off db-m
`)
	assert.Contains(t, s.Cause, `"power-off db-m"; a torn page`)
	assert.False(t, slices.ContainsFunc(s.Told, func(e story.Event) bool { return e.Decisive }))
}

// The first server of this design is its object store, which touches no page.
func TestPageHistoryNamesTheDatabase(t *testing.T) {
	text := timeline(tell(t, `tornpage plan 1
scenario lazy/register clients=2 keys=24 ops=60 after=0
config fpw=off checksums=off value.bytes=200
seed 15
at 200ms for 1ms power-off db-m
`))
	assert.Contains(t, text, "db changes page")
	assert.Contains(t, text, "db reads page")
}

func TestStallOnADistantNetworkNamesTheSetting(t *testing.T) {
	testtier.FullOnly(t)
	s := tell(t, "tornpage plan 1\nscenario lake/register clients=1 ops=1\nconfig net.cross=10ms lake.timeout=10ms\nseed 1\nat 1ms for 1ms pause db\n") // without a step it is refused
	assert.Contains(t, s.Cause, "net.cross")
}

func TestRefusedWritesAreNotBlamedOnTheFinalPowerCut(t *testing.T) {
	testtier.FullOnly(t)
	s := tellWithoutCause(t, "tornpage plan 1\nscenario local/ingest\nconfig reserve=on disk.size=1200KiB\nseed 1\n")
	assert.Contains(t, s.Verdict.What, "finds a disk full")
	assert.Contains(t, s.Verdict.Want, "clients commit again")
	assert.NotContains(t, timeline(s), "end of every run")
}

func TestStallIsNotBlamedOnTheAudit(t *testing.T) {
	testtier.FullOnly(t)
	s := tellWithoutCause(t, "tornpage plan 1\nscenario lake/register\nseed 1\nat 300ms disk sk1-m/data lose\nat 300ms disk sk2-m/data lose\n")
	assert.Contains(t, s.Verdict.Got, "all writes still fail")
}

func TestRecoveredStorageNodeIsNotBlamed(t *testing.T) {
	testtier.FullOnly(t)
	s := tellWithoutCause(t, `tornpage plan 1
scenario lake/register clients=1 ops=200 writes=100 think=10ms
config restart.delay=5ms lake.safekeepers=3
seed 1
at 50ms for 600ms disk sk1-m/data full
at 700ms disk sk2-m/data lose
at 700ms disk sk3-m/data lose
at 700ms for 1ms kill sk2
at 700ms for 1ms kill sk3
`)
	assert.Contains(t, s.Verdict.What, "The database stalls")
}

func TestCauseNamesACancelledWait(t *testing.T) {
	s := tell(t, `tornpage plan 1
scenario  streaming/register clients=1 ops=40 writes=100
config    streaming.like=postgres standby.promote=on demand=durable-failover
seed      1
at 100ms for 400ms  cut db <-> db2
at 180ms            cancel db
at 200ms for 300ms  kill db
`)
	assert.Contains(t, s.Cause, `"cancel db"`)
}

// With full-page writes, this seed and the next ones pass by chance.
func TestPageProtectionIsNoCauseWithoutATornPage(t *testing.T) {
	testtier.FullOnly(t)
	s := tell(t, `tornpage plan 1
scenario streaming/register clients=16 keys=8 think=2ms writes=10
config streaming.like=postgres synchronous-commit=remote_apply demand=read-your-writes fpw=off disk.sector=8192
config standby.pool.pages=256 checkpoint.records=2000 wal.segment=16KiB disk.cache=1 disk.profile=gp3 value.bytes=900
seed 4
at 500ms for 1ms kill db2
`)
	assert.Regexp(t, `^"kill db2"; the settings? streaming.like=postgres`, s.Cause)
	assert.NotRegexp(t, "fpw|disk.sector|torn", s.Cause)
}

// Three members take the commit, and the other three the next takeover.
func TestCommitLostUnderDisjointQuorums(t *testing.T) {
	testtier.FullOnly(t)
	s := tell(t, `tornpage plan 1
scenario quorum/register clients=16 think=200ms
config checksums=off quorum.scheme=3/6
seed 1
at 300ms for 300ms zone c down
at 300ms for 300ms power-off s5-m
at 600ms for 300ms zone a down
at 600ms for 300ms power-off s2-m
at 620ms boot db-m
at 1200ms quiet
`)
	assert.Equal(t, "durable", s.Verdict.Check)
	assert.Regexp(t, `"zone a down".*; the setting quorum.scheme=3/6$`, s.Cause)
	assert.Regexp(t, `The check quorums fails: db opened epoch \d with a history that annuls`, timeline(s))
	assert.NotContains(t, strings.Join(s.Text(story.Full), "\n"), "checksums")
}

func TestCauseNamesAnySettingThatItNeeds(t *testing.T) {
	testtier.FullOnly(t)
	s := tell(t, "tornpage plan 1\nscenario local/register\nconfig disk.size=16KiB pool.pages=7 restart.stop-loop=on\nseed 1\n")
	assert.Equal(t, "the setting disk.size=16KiB", s.Cause)
}

func TestCleanRestartsAreNoFailedStarts(t *testing.T) {
	testtier.FullOnly(t)
	s := tell(t, `tornpage plan 1
scenario local/register ops=40 think=50ms
seed 1
at 100ms operator clean-restart db
after 2 db.opened on db operator clean-restart db
at 300ms disk db-m/wal stall
`)
	assert.Equal(t, `"disk db-m/wal stall"`, s.Cause)
	assert.NotContains(t, strings.Join(s.Verdict.Details, "\n"), "exited")
	assert.Contains(t, timeline(s), "db exits: shut down by the operator")
	assert.NotContains(t, timeline(s), "the same way")
}

func TestHarmlessDamageIsNotCalledTheReasonOfAStall(t *testing.T) {
	s := tellWithoutCause(t, "tornpage plan 1\nscenario local/register\nseed 1\nat 100ms disk db-m/data rot\nat 400ms cut c1 <-> db\n")
	assert.Contains(t, s.Verdict.Details, "it may also matter that db has a disk that lost or corrupted data")
}

// With full-page writes, the endless cut still fails the run.
func TestSecondFailureDoesNotHideTheCauseOfATornPage(t *testing.T) {
	testtier.FullOnly(t)
	s := tellWhere(t, `tornpage plan 1
scenario local/register
config fpw=off
seed 6
at 200ms for 20ms power-off db-m
at 400ms for 20ms power-off db-m
at 500ms cut c1 <-> db
`, func(s *story.Story) bool { return strings.HasPrefix(s.Verdict.What, "db fails to start") })
	assert.Contains(t, s.Cause, "a torn page; the setting fpw=off")
}
