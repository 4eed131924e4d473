package crash

import (
	"errors"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// overwrites records commits that each overwrite the only byte of a file. Commit n stores the
// byte n at time n, and the setup is commit 1.
func overwrites(commits int, dataOnly bool) (*Recording, InodeID) {
	b := NewBuilder()
	id := addFile(b, "f", nil)
	for n := 1; n <= commits; n++ {
		b.Add(Op{Kind: OpWrite, Path: "f", Inode: id, Data: []byte{byte(n)}, Attributes: Attributes{ModTime: int64(n)}})
		if n == 1 {
			b.EndSetup()
			continue
		}
		b.Add(Op{Kind: OpSync, Path: "f", Inode: id, DataOnly: dataOnly})
		b.Add(Op{Kind: OpAck})
	}
	return b.Recording, id
}

// timeCheck fails if the file's version, its time and the number of acknowledgements match.
func timeCheck(id InodeID, fails func(version, time int64, acked int) bool) func(Image) error {
	return func(img Image) error {
		if fails(int64(content(img.State, "f")[0]), img.State.Inode(id).ModTime, len(img.Acked)) {
			return errors.New("wrong time")
		}
		return nil
	}
}

func TestNewDataWithOldTime(t *testing.T) {
	for _, dataOnly := range []bool{true, false} {
		r, id := overwrites(20, dataOnly)
		check := timeCheck(id, func(version, time int64, _ int) bool { return time < version })

		f := onlyFinding(t, r, POSIX, check)
		require.Equal(t, DataBeforeTime, f.Mechanism)
		require.Equal(t, Ext4, f.Model)
		require.Equal(t, "The write of 1 byte at offset 0 of f persisted without its modification time.", f.Cause)

		first, _ := r.First(POSIX, 1000, 1, check)
		require.Equal(t, DataBeforeTime, first.Mechanism)
	}
}

func TestOnlyFsyncSavesTheTime(t *testing.T) {
	r, id := overwrites(5, true)
	check := timeCheck(id, func(_, time int64, acked int) bool { return time <= int64(acked) })
	f := onlyFinding(t, r, POSIX, check)
	require.Equal(t, UnsyncedAttribute, f.Mechanism)
	require.True(t, f.Confirmation.Confirmed)

	r, _ = overwrites(5, false)
	first, _ := r.First(POSIX, 1000, 1, check)
	require.Nil(t, first)
}

func TestKillLeavesNewTimeWithOldData(t *testing.T) {
	r, id := overwrites(3, false)
	for _, model := range Models {
		f := onlyFinding(t, r, model, timeCheck(id, func(version, time int64, _ int) bool { return time > version }))
		require.Equal(t, TimeBeforeData, f.Mechanism)
		require.Equal(t, Kill, f.Model)
	}
}

func TestOldTimesAddFewImages(t *testing.T) {
	r, _ := overwrites(200, true)
	require.Len(t, slices.Collect(r.wrongTimes(POSIX, 1000, 1, imageSet{})), 5)
}
