package crash

import (
	"bytes"
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"tornpage/internal/crash/realfs"
)

func entryOf(s *State, name string) Entry {
	return Entry{inodeOf(s, path.Dir(name)), Name(path.Base(name))}
}

func inodeOf(s *State, name string) InodeID {
	if name == "." {
		return Root
	}
	return s.Lookup(entryOf(s, name))
}

// addStep records what package trace would record for a step.
func addStep(b *Builder, s realfs.Step, withTime bool) {
	o := Op{Path: Name(s.Path), Inode: inodeOf(b.State, s.Path), Offset: s.Offset}
	if withTime {
		o.ModTime = int64(min(s.Fill, realfs.SetupTime))
	}
	switch s.Verb {
	case "commit", "flusher":
		return
	case "create":
		o.Kind, o.To, o.Mode = OpCreate, entryOf(b.State, s.Path), 0o644
	case "mkdir":
		o.Kind, o.To, o.Mode = OpCreate, entryOf(b.State, s.Path), fs.ModeDir|0o755
	case "remove":
		o.Kind, o.From = OpRemove, entryOf(b.State, s.Path)
	case "rename":
		o.Kind, o.From, o.To = OpRename, entryOf(b.State, s.Path), entryOf(b.State, s.Target)
	case "link":
		o.Kind, o.To = OpLink, entryOf(b.State, s.Target)
	case "chmod":
		o.Kind, o.Mode = OpChmod, realfs.ChangedMode
		if b.State.Inode(o.Inode).Mode == o.Mode {
			return
		}
	case "truncate", "fallocate":
		o.Kind = OpTruncate
	case "fsync", "fdatasync":
		o.Kind, o.DataOnly = OpSync, s.Verb == "fdatasync"
	case "syncfs":
		o.Kind, o.Inode = OpSync, 0
	case "writeback", "start", "wait":
		o.Kind, o.Length, o.Starts, o.Waits = OpWriteback, s.Length, s.Verb != "wait", s.Verb != "start"
	default:
		o.Kind, o.Data, o.Direct = OpWrite, s.Data(), s.Verb == "odirect"
	}
	b.Add(o)
	if s.Verb == "osync" || s.Verb == "odsync" {
		b.Add(Op{Kind: OpSync, Inode: o.Inode, Offset: s.Offset, Length: s.Length, DataOnly: s.Verb == "odsync"})
	}
}

// recordScript also returns the crash point after each number of steps.
func recordScript(script realfs.Script) (r *Recording, points []int) {
	return recordSteps(script, false)
}

// recordSteps is recordScript. With times, each step has its Fill as its modification time.
func recordSteps(script realfs.Script, withTimes bool) (r *Recording, points []int) {
	b := NewBuilder()
	for _, s := range realfs.Setup {
		addStep(b, s, withTimes)
	}
	b.EndSetup()
	for _, s := range script {
		points = append(points, len(b.Ops))
		addStep(b, s, withTimes)
	}
	return b.Recording, append(points, len(b.Ops))
}

func filesOf(s *State, dir InodeID, prefix string) (files []realfs.File) {
	for name, id := range s.List(dir) {
		f := realfs.File{Path: prefix + string(name), Mode: s.Inode(id).Mode, Data: make([]byte, s.Inode(id).Size)}
		s.Read(id, 0, f.Data)
		if s.separateTimes {
			f.Time = byte(s.Inode(id).ModTime)
		}
		files = append(files, f)
		if strings.Count(prefix, "/") < 10 { // lost renames can put a directory inside itself
			files = append(files, filesOf(s, id, f.Path+"/")...)
		}
	}
	return files
}

func describe(s *State) string { return realfs.Describe(filesOf(s, Root, "")) }

// allows reports whether a state is an image at the device's point. Each write has its own
// byte and time, so the state says which of those persisted, and only the other effects are searched.
func (d *device) allows(state string) bool {
	files := realfs.ParseState(state)
	isVisible := func(e *effect) bool {
		return slices.ContainsFunc(files, func(f realfs.File) bool {
			if e.isSeparateTime() {
				return int64(f.Time) == e.op.ModTime
			}
			size := int64(len(f.Data))
			return bytes.Contains(f.Data[min(e.start, size):min(e.end, size)], e.op.Data[:1])
		})
	}
	var try func(i int, lost loss) bool // the effects after i are decided
	try = func(i int, lost loss) bool {
		if i < 0 {
			return describe(d.build(lost)) == state
		}
		e := d.pending[i]
		mustPersist := !lost[i] || e.pinned || (e.isSeparateTime() || e.storesData() && e.op.Data[0] != 0) && isVisible(e)
		mayPersist := !e.storesData() && !e.isSeparateTime() || isVisible(e)
		if mustPersist || mayPersist {
			kept := slices.Clone(lost)
			kept[i] = false
			for _, needed := range e.needs {
				if !needed.settled {
					kept[needed.position] = false
				}
			}
			if try(i-1, kept) {
				return true
			}
		}
		return !mustPersist && try(i-1, lost)
	}
	return try(len(d.pending)-1, slices.Repeat(loss{true}, len(d.pending)))
}

var observedTime = regexp.MustCompile(`@.`)

// withoutTimes removes the modification times from a state.
func withoutTimes(state string) string { return observedTime.ReplaceAllString(state, "") }

// missingStates returns the observations of a case that a model lacks.
func missingStates(c realfs.Case, model Model) (missing []realfs.Observation) {
	plain, points := recordScript(c.Script)
	timed, _ := recordSteps(c.Script, true)
	type question struct {
		point int
		state string
	}
	answers := map[question]bool{}
	isImage := func(o realfs.Observation, state string) bool {
		first, last := points[o.Done], points[o.Done]
		if o.Running {
			last = points[o.Done+1]
		}
		for point := last; point >= first; point-- {
			q := question{point, state}
			if _, known := answers[q]; !known {
				d := newDevice(plain, model, 0)
				if observedTime.MatchString(state) {
					d = Crash{Model: model, SeparateTimes: true}.replay(timed)
				}
				d.advance(point)
				answers[q] = d.allows(state)
			}
			if answers[q] {
				return true
			}
		}
		return false
	}

	// The search takes most images from the replay without separate times, so the content must be in that too.
	for _, o := range c.Observations {
		if !isImage(o, withoutTimes(o.State)) || !isImage(o, o.State) {
			missing = append(missing, o)
		}
	}
	return missing
}

// unseenImages returns the images of Ext4 that a case does not have at any point, and the
// number of all. It returns nothing if they are too many to list.
func unseenImages(c realfs.Case) (unseen []string, all int) {
	r, _ := recordScript(c.Script)
	images, exhaustive := r.Images(Ext4, 100, 1)
	if !exhaustive {
		return nil, 0
	}
	for img := range images {
		all++
		state := describe(img.State)
		if !slices.ContainsFunc(c.Observations, func(o realfs.Observation) bool { return withoutTimes(o.State) == state }) {
			unseen = append(unseen, state)
		}
	}
	return unseen, all
}

// Every state of a real file system is an image of POSIX, and every state of ext4 one of Ext4.
// Every state after a kill is an image of all three models.
func TestModelsAllowRealStates(t *testing.T) {
	cases, err := realfs.Known()
	require.NoError(t, err)
	require.NotEmpty(t, cases)
	scripts, states, kills := map[string]int{}, map[string]int{}, map[string]int{}
	var unseen, images int
	for _, c := range cases {
		models := []Model{POSIX}
		if c.IsKill {
			models = Models
		} else if c.FileSystem == "ext4" {
			models = append(models, Ext4)
			list, all := unseenImages(c)
			unseen, images = unseen+len(list), images+all
		}
		for _, model := range models {
			missing := realfs.Case{FileSystem: c.FileSystem, IsKill: c.IsKill, Script: c.Script, Observations: missingStates(c, model)}
			if len(missing.Observations) > 0 {
				t.Errorf("model %s lacks these states; fix it, and add them to realfs/known.txt:\n%v", model, missing)
			}
		}
		if c.IsKill {
			kills[c.FileSystem] += len(c.Observations)
			continue
		}
		distinct := map[string]bool{}
		for _, o := range c.Observations {
			distinct[o.State] = true
		}
		scripts[c.FileSystem]++
		states[c.FileSystem] += len(distinct)
	}
	t.Logf("scripts: %v; distinct states: %v; kills: %v", scripts, states, kills)
	t.Logf("ext4 never showed %d of the model's %d images, in the scripts with at most 100", unseen, images)
}

// The rules of ext4 exclude these images, although POSIX allows them.
func TestExt4Excludes(t *testing.T) {
	for script, part := range map[string]string{
		"create c; write c 0 300; writeback c 0 4096; create e/a; fsync e/a":         "c=300_",
		"create c; write c 0 300; start c 0 4096; wait c 0 4096; fsync e":            "c=300_",
		"create c; write c 0 300; writeback c 0 4096; rename c a":                    "a=300_",
		"create c; odirect c 0 512; rename c a":                                      "a=512_",
		"write b 0 300; writeback b 0 4096; fdatasync a":                             "b=300q",
		"create c; odirect c 0 512":                                                  "c=512_",
		"write b 300 100; fsync e":                                                   "b=300q ",
		"rename b c; osync c 0 100":                                                  "b=",
		"rename b c; write c 4096 100; fdatasync c":                                  "b=",
		"fallocate b 9000; fsync b; rename b c; write c 4096 100; fdatasync c":       "b=",
		"create c; write c 0 300; writeback c 0 4096; write b 4096 100; fdatasync b": "c=300_",
	} {
		r, _ := recordScript(realfs.ParseScript(script))
		for model, want := range map[Model]bool{Ext4: false, POSIX: true} {
			d, found := newDevice(r, model, len(r.Ops)), false
			for lost := range d.losses {
				found = found || strings.Contains(describe(d.build(lost)), part)
			}
			assert.Equal(t, want, found, fmt.Sprint(model, ": ", script))
		}
	}
}

// A file can skip a name, but a rename within a directory stays atomic, and a synced name is final.
func TestShortcutOfTwoRenames(t *testing.T) {
	for script, excluded := range map[string]string{
		"rename d/c a; rename a b":                                "{a=8192t b=8192t d/ e/}",
		"rename d/c a; fsync .; rename a b":                       "{a=8192t b=8192t d/ e/}",
		"rename d/c a; rename a e/c; remove e/c; fsync e":         "{a=4600o b=300q d/ e/ e/c=8192t}",
		"rename d/c a; rename a b; create c; rename c b; fsync .": "{b=8192t d/ e/}",
	} {
		r, points := recordScript(realfs.ParseScript(script))
		assert.False(t, newDevice(r, POSIX, points[len(points)-1]).allows(excluded), script)
	}
}

// A rename over a synced name leaves the old or the new file there. On Linux 7.3, btrfs left no b after each of these
// scripts, once another file was synced. POSIX excludes that on purpose: the last two scripts have no fsync left to add.
func TestRenameKeepsASyncedTarget(t *testing.T) {
	for script, oldTarget := range map[string]string{
		"rename a b; fdatasync .; fsync b; rename d/c b; remove d":                                         "{b=4600o d/ d/c=8192t e/}",
		"rename a b; fsync b; fsync .; fsync d/c; fsync d; rename d/c b":                                   "{b=4600o d/ d/c=8192t e/}",
		"create c; write c 0 100; fsync c; rename c b; fsync .; fsync b; fsync d/c; fsync d; rename d/c b": "{a=4600o b=100B d/ d/c=8192t e/}",
	} {
		r, _ := recordScript(realfs.ParseScript(script))
		d := newDevice(r, POSIX, len(r.Ops))
		noTarget := slices.DeleteFunc(realfs.ParseState(oldTarget), func(f realfs.File) bool { return f.Path == "b" })

		assert.True(t, d.allows(oldTarget), script)
		assert.False(t, d.allows(realfs.Describe(noTarget)), script)
	}
}

// A saved crash lists what it has lost, so any effect that a later rule adds would persist and change its image.
func TestFormat3KeepsItsRules(t *testing.T) {
	for script, newState := range map[string]string{
		"write b 4096 600; odirect b 0 1024":     "{a=4600o b=1024B d/ d/c=8192t e/}",
		"rename d/c d/a; rename d/a b; fsync .":  "{a=4600o b=8192t d/ d/c=8192t e/}",
		"rename d/c a; rename a e/c":             "{a=4600o b=300q d/ e/ e/c=8192t}",
		"rename d/c b; rename a d/c; remove d/c": "{b=8192t d/ d/c=8192t e/}",
	} {
		for _, isFormat3 := range []bool{true, false} {
			r, _ := recordScript(realfs.ParseScript(script))
			r.BeforeFormat4 = isFormat3
			images, exhaustive := r.Images(POSIX, 10_000, 1)
			require.True(t, exhaustive, script)

			found := false
			for img := range images {
				var file bytes.Buffer
				require.NoError(t, Encode(&file, Label{}, img))
				require.Equal(t, isFormat3, strings.Contains(file.String(), savedFormat3))

				_, decoded, err := Decode(&file)
				require.NoError(t, err)
				require.Equal(t, describe(img.State), describe(decoded.State), script)
				found = found || describe(img.State) == newState
			}
			assert.Equal(t, !isFormat3, found, script)
		}
	}
}

func TestFormat5KeepsItsRules(t *testing.T) {
	for _, isFormat5 := range []bool{true, false} {
		r, _ := recordScript(realfs.ParseScript("truncate b 0; write b 4000 600; osync b 0 100"))
		r.BeforeFormat6 = isFormat5

		_, decoded, err := Decode(bytes.NewReader(encode(t, r.Final())))
		require.NoError(t, err)
		d := newDevice(decoded.Recording, POSIX, len(r.Ops))
		assert.Equal(t, !isFormat5, d.allows("{a=4600o b=100C3996_ d/ d/c=8192t e/}"))
	}
}
