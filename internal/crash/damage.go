package crash

import (
	"cmp"
	"maps"
	"path"
	"regexp"
	"slices"

	"tornpage/internal/format"
)

// Damage is a change that a control makes to one file of an image.
type Damage struct {
	Entry Entry
	Kind  DamageKind
	Inode InodeID // of Restored: the file that had the name
}

// DamageKind says what happens to a damaged file.
type DamageKind int

const (
	Reverted DamageKind = iota // it has its initial content, or is missing if the workload created it
	Removed
	Zeroed
	Emptied
	Restored // its removal is undone
)

// Damaged returns a copy of an image with damaged files.
func (img Image) Damaged(damage []Damage) Image {
	if len(damage) == 0 {
		return img
	}

	initial, _ := img.Recording.afterSetup()
	s := img.State.Clone()
	for _, d := range damage {
		if d.Kind == Restored {
			s.bind(d.Entry, d.Inode)
			continue
		}

		id, old := s.Lookup(d.Entry), initial.Lookup(d.Entry)
		if id == 0 || d.Kind == Removed || d.Kind == Reverted && old == 0 {
			s.bind(d.Entry, 0)
			continue
		}

		size := s.Inode(id).Size
		s.resize(id, 0)
		switch d.Kind {
		case Zeroed:
			s.resize(id, size)
		case Reverted:
			s.resize(id, initial.Inode(old).Size)
			for offset := range initial.chunksOf(old, 0) {
				data := make([]byte, chunkSize)
				s.write(id, offset, data[:initial.Read(old, offset, data)])
			}
		}
	}

	img.State, img.Damage = s, damage
	return img
}

var (
	lockName       = regexp.MustCompile(`(?i)(^|[/._-])(pid|lock|lck|shm|opts)$`) // postmaster.opts holds the command line of a running server
	diagnosticName = regexp.MustCompile(`(^|/)LOG(\.old[^/]*)?$|/\.cache/|(?i:(^|[/._-])((std)?(out|err)|history|pyc|trace)$|\.log(\.\d+)?$)`)
	dataLogName    = regexp.MustCompile(`(?i)(^|[/._-])(\d+|wal|data|db|journal|redo|undo|commits?|txn?|records?|events?)\.log$`)
	diagnosticText = regexp.MustCompile(`(?i)\b(debug|info|notice|warn|warning|error|stdout|stderr)\b|^[^{"]{0,40}\d\d:\d\d:\d\d`)
)

// LooksDisposable reports whether a file seems to be a lock, or a diagnostic log or cache that its program never syncs.
func LooksDisposable(path string, isSynced bool) bool {
	return lockName.MatchString(path) || !isSynced && diagnosticName.MatchString(path) && !dataLogName.MatchString(path)
}

// ListFiles names the first few files, and counts the others.
func ListFiles(files []Name) string {
	const maxNames = 5
	return listFirstFiles(files[:min(len(files), maxNames)], len(files))
}

func listFirstFiles(first []Name, total int) string {
	var names []string
	for _, name := range first {
		names = append(names, name.String())
	}
	if more := total - len(first); more > 0 {
		names = append(names, format.Plural(more, "other file"))
	}
	return format.List(names)
}

// changedFile is a regular file that the workload has changed, or a name that it has removed without a sync.
// A commit is the work between two batches of acknowledgements.
type changedFile struct {
	path       Name
	entry      Entry
	commits    []int   // that changed it; the work after the last acknowledgement counts as one more
	start      int     // of the last of them that was acknowledged, if any
	point      int     // at the end of that commit
	removed    InodeID // of a removal: the file that this commit removed
	isReplaced bool    // it is not the file that had its name before the workload
	fileUsage

	isTried    bool
	accepted   *Damage // by the check; nil if the check has rejected all
	isRepaired bool    // by the check, whenever that accepts its damage
	isNeeded   bool    // see seemsNeeded
}

// fileUsage says how the workload has treated a file.
type fileUsage struct {
	isSynced    bool
	isRewritten bool   // it was overwritten, truncated or renamed into place, and not only appended to
	firstWrite  []byte // its beginning
}

// note adds an operation on a file, which had the given size before it.
func (u fileUsage) note(o *Op, size int64) fileUsage {
	const maxText = 200
	u.isSynced = u.isSynced || o.Kind == OpSync
	u.isRewritten = u.isRewritten || o.Kind == OpRename || (o.Kind == OpWrite || o.Kind == OpTruncate) && o.Offset < size
	if u.firstWrite == nil {
		u.firstWrite = o.Data[:min(len(o.Data), maxText)]
	}
	return u
}

// isDisposable reports whether a file is a lock or a diagnostic log. A name such as orders.log is not
// enough: the workload must only append to it, and its name or first line must have a severity or a time.
func (f *changedFile) isDisposable() bool {
	name := string(f.path)
	isDiagnostic := !f.isRewritten && (diagnosticText.MatchString(path.Base(name)) || diagnosticText.Match(f.firstWrite))
	return lockName.MatchString(name) || isDiagnostic && LooksDisposable(name, f.isSynced)
}

// changedFiles returns the files that exist at the end of a commit which has changed them, and those
// that a commit has removed without syncing their directory.
func (c *controller) changedFiles(commits []ackBatch) []*changedFile {
	type fileKey struct {
		entry     Entry
		isRemoval bool
	}
	initial, _ := c.afterSetup()
	live, before := initial.Clone(), initial // before the current commit
	names, touched, usage := map[InodeID]Entry{}, map[InodeID]bool{}, map[InodeID]fileUsage{}
	removals := map[InodeID][]Name{} // unsynced ones, by directory
	files := map[fileKey]*changedFile{}
	commit, start := 0, c.SetupOps

	add := func(entry Entry, id, removed InodeID, point int) {
		key := fileKey{entry, removed != 0}
		f := cmp.Or(files[key], &changedFile{path: Name(path.Join(pathIn(names, entry.Dir), string(entry.Name))), entry: entry})
		if commit < len(commits) || f.commits == nil {
			f.start, f.point, f.removed = start, point, removed
		}

		f.commits = append(f.commits, commit)
		f.isReplaced = f.isReplaced || initial.Lookup(entry) != id
		f.fileUsage = fileUsage{f.isSynced || usage[id].isSynced, f.isRewritten || usage[id].isRewritten, usage[id].firstWrite}
		files[key] = f
	}

	endCommit := func(point int) {
		for id := range touched {
			if live.Lookup(names[id]) == id && live.Inode(id).Mode.IsRegular() {
				add(names[id], id, 0, point)
			}
		}

		for dir, removed := range removals {
			for _, name := range removed {
				entry := Entry{dir, name}
				if id := before.Lookup(entry); id != 0 && live.Lookup(entry) == 0 && live.Inode(dir).Links > 0 {
					add(entry, id, id, point)
				}
			}
		}

		clear(touched)
		clear(removals)
		before, start = live.Clone(), point
		commit++
	}

	for i := range c.Ops {
		o := &c.Ops[i]
		if o.To.Dir != 0 {
			names[o.Inode], names[o.Exchanged] = o.To, o.From
		}
		if i < c.SetupOps {
			continue
		}

		usage[o.Inode] = usage[o.Inode].note(o, live.Inode(o.Inode).Size)
		live.Execute(o)
		switch {
		case o.Kind == OpWrite || o.Kind == OpTruncate || o.To.Dir != 0:
			touched[o.Inode] = true
		case o.Kind == OpRemove:
			removals[o.From.Dir] = append(removals[o.From.Dir], o.From.Name)
		case o.Kind == OpSync && o.Inode == 0:
			clear(removals)
		case o.Kind == OpSync:
			delete(removals, o.Inode)
		}

		if commit < len(commits) && commits[commit].end == i+1 {
			endCommit(i + 1)
		}
	}

	clear(removals) // no acknowledgement covers them
	endCommit(len(c.Ops))

	return slices.SortedFunc(maps.Values(files), func(a, b *changedFile) int {
		return cmp.Or(cmp.Compare(a.path, b.path), cmp.Compare(a.removed, b.removed))
	})
}

// pathIn returns the path of an inode, given the latest name of each.
func pathIn(names map[InodeID]Entry, id InodeID) string {
	name := "."
	for at, depth := id, 0; at != Root && at != 0 && depth < maxDepth; at, depth = names[at].Dir, depth+1 {
		name = path.Join(string(names[at].Name), name)
	}
	return name
}

// damageControl gives a check images in which one changed file is damaged.
//
// A correct check accepts some of them, because programs also write statistics, caches and pages
// that recovery rebuilds from a log. Accepted damage is a gap only if acknowledged work seems
// to need the file, and if recovery does not repair it; see seemsNeeded and hasBackup. These rules
// are heuristics, so the report lists the files that they have excused.
type damageControl struct {
	*controller
	commits  int
	files    []*changedFile
	byCommit map[int][]*changedFile
	// commitsOf holds the acknowledged commits that changed each series.
	commitsOf map[series]map[int]bool
}

// series identifies the changes, or the removals, of files whose names differ only in numbers.
type series struct {
	pattern   string
	isRemoval bool
}

func (f *changedFile) series() series { return series{generalize(string(f.path)), f.removed != 0} }

// tryDamagedFiles damages up to limit files, each at the last acknowledgement that followed a change to it.
func (c *controller) tryDamagedFiles(limit int) {
	commits := c.commits()
	d := &damageControl{controller: c, commits: len(commits), files: c.changedFiles(commits),
		byCommit: map[int][]*changedFile{}, commitsOf: map[series]map[int]bool{}}
	if len(commits) == 0 || len(d.files) == 0 {
		return
	}

	for _, f := range d.files {
		if d.commitsOf[f.series()] == nil {
			d.commitsOf[f.series()] = map[int]bool{}
		}
		for _, commit := range f.commits {
			d.byCommit[commit] = append(d.byCommit[commit], f)
			if commit < d.commits {
				d.commitsOf[f.series()][commit] = true
			}
		}
	}

	chosen := d.choose(limit)
	for _, f := range chosen {
		d.tryFile(f)
	}
	for _, f := range chosen {
		f.isNeeded = f.accepted != nil && d.seemsNeeded(f)
	}

	var needed, unneeded []*changedFile
	for _, f := range chosen {
		switch {
		case f.accepted == nil:
		case f.isNeeded && !f.isRepaired && !d.hasBackup(f):
			needed = append(needed, f)
		default:
			unneeded = append(unneeded, f)
		}
	}
	d.reportFiles(len(chosen), needed, unneeded)
}

// choose returns up to limit files. Every series gets one before any gets a second, and the series
// that most commits change come first.
func (d *damageControl) choose(limit int) []*changedFile {
	ranks, counts := map[*changedFile][]int{}, map[series]int{}
	for _, f := range slices.Backward(d.files) {
		ranks[f] = []int{counts[f.series()], -len(d.commitsOf[f.series()])}
		counts[f.series()]++
	}

	files := slices.Clone(d.files)
	slices.SortStableFunc(files, func(a, b *changedFile) int { return slices.Compare(ranks[a], ranks[b]) })
	files = files[:min(len(files), limit)]

	// Ascending points let one replay of the recording build all images.
	slices.SortStableFunc(files, func(a, b *changedFile) int { return a.point - b.point })
	return files
}

func (d *damageControl) tryFile(f *changedFile) {
	kinds := []DamageKind{Reverted}
	switch {
	case d.AtomicOnly:
		kinds = d.halfDoneUpdates(f)
	case f.removed != 0:
		kinds = []DamageKind{Restored}
	case d.isChangedByMostCommits(f) && f.isReplaced:
		kinds = []DamageKind{Reverted, Removed, Zeroed, Emptied}
	case d.isChangedByMostCommits(f):
		kinds = []DamageKind{Reverted, Zeroed, Emptied}
	}

	whole := d.imageAt(f.point)
	for _, kind := range kinds {
		damage := Damage{f.entry, kind, f.removed}
		img := whole.Damaged([]Damage{damage})
		isOldVersion := d.AtomicOnly && img.key() == whole.Damaged([]Damage{{Entry: f.entry, Kind: Reverted}}).key()
		if img.key() == whole.key() || isOldVersion {
			continue
		}

		f.isTried = true
		img.Watched = &WatchedFile{Path: f.path}
		if !d.accepts(img) {
			continue
		}

		// A check that rebuilds a missing file may still overlook zeros in it.
		isRepaired := img.Watched.Digest == digestOfEntry(whole.State, f.entry)
		if f.accepted == nil || !isRepaired {
			f.accepted, f.isRepaired = &damage, isRepaired
		}
		if !isRepaired {
			return
		}
	}
}

// halfDoneUpdates returns the damage that breaks atomicity. A file that is only appended to may be empty.
func (d *damageControl) halfDoneUpdates(f *changedFile) []DamageKind {
	createsFiles := slices.ContainsFunc(d.files, func(other *changedFile) bool { return other.isReplaced })
	switch {
	case f.removed != 0:
		return nil
	case f.isRewritten && createsFiles: // so the check must not skip a missing file
		return []DamageKind{Removed, Zeroed, Emptied}
	case f.isRewritten:
		return []DamageKind{Zeroed, Emptied}
	}
	return []DamageKind{Zeroed}
}

func (d *damageControl) isChangedByMostCommits(f *changedFile) bool {
	return 2*len(d.commitsOf[f.series()]) > d.commits
}

// seemsNeeded reports whether acknowledged work seems to depend on a file whose damage the check accepts. It does
// if most commits write the file, if a commit changes nothing that the check examines, or if the check never reads the file.
func (d *damageControl) seemsNeeded(f *changedFile) bool {
	if f.commits[0] == d.commits || f.isDisposable() {
		return false
	}
	if d.AtomicOnly {
		return !d.hasNeededSuccessor(f) && (f.isSynced || !d.isResetByCheck(f))
	}
	if f.removed == 0 && d.isChangedByMostCommits(f) {
		return true
	}

	commits := slices.DeleteFunc(slices.Clone(f.commits), func(commit int) bool {
		return commit == d.commits || commit == d.commits-1 && d.endsWithShutdown
	})
	isExamined := func(other *changedFile) bool { return other.accepted == nil }
	if slices.ContainsFunc(commits, func(commit int) bool { return !slices.ContainsFunc(d.byCommit[commit], isExamined) }) {
		return true
	}

	switch {
	case len(commits) == 0:
		return false
	case slices.Max(commits) == 0 && !f.isSynced && d.isResetByCheck(f):
		return false // the first commit includes the program's start, at which it writes caches and statistics
	case f.removed != 0:
		return !d.isObsolete(f)
	}
	return d.isNeverRead(f)
}

// isResetByCheck reports whether recovery replaces or removes a file that holds zeros, or that should be gone.
func (d *damageControl) isResetByCheck(f *changedFile) bool {
	damage := Damage{Entry: f.entry, Kind: Zeroed}
	if f.removed != 0 {
		damage = *f.accepted
	}

	img := d.imageAt(f.point).Damaged([]Damage{damage})
	img.Watched = &WatchedFile{Path: f.path}
	return d.accepts(img) && img.Watched.Digest != unknownDigest && img.Watched.Digest != digestOfEntry(img.State, f.entry)
}

// isObsolete reports whether the check has needed a removed file earlier, or needs a successor
// with a similar name. An old log segment or snapshot does no harm if it comes back.
func (d *damageControl) isObsolete(f *changedFile) bool {
	return d.hasNeededSuccessor(f) || !d.accepts(d.imageAt(f.start).Damaged([]Damage{{Entry: f.entry, Kind: Removed}}))
}

// hasNeededSuccessor reports whether the check rejects damage to a file whose name differs only in numbers.
func (d *damageControl) hasNeededSuccessor(f *changedFile) bool {
	successors := series{pattern: f.series().pattern}
	return slices.ContainsFunc(d.files, func(other *changedFile) bool { return other.isRejected() && other.series() == successors })
}

func (f *changedFile) isRejected() bool { return f.isTried && f.accepted == nil }

// isNeverRead reports whether the check accepts zeros in a file at all times. At one time alone, recovery
// may rebuild the file from a log.
func (d *damageControl) isNeverRead(f *changedFile) (isTried bool) {
	for _, point := range []int{d.SetupOps, f.point, len(d.Ops)} {
		whole := d.imageAt(point)
		zeroed := whole.Damaged([]Damage{{Entry: f.entry, Kind: Zeroed}})
		if zeroed.key() == whole.key() {
			continue
		} else if !d.accepts(zeroed) {
			return false
		}
		isTried = true
	}
	return isTried
}

// hasBackup reports whether the check accepts a file's damage only because another file repairs it, as
// a log repairs a table. It then rejects the damage of both together.
func (d *damageControl) hasBackup(f *changedFile) bool {
	const maxOthers = 4
	whole, others := d.imageAt(f.point), 0
	for _, other := range d.files {
		if !other.isNeeded || other.series() == f.series() || others == maxOthers {
			continue
		}

		others++
		if d.accepts(whole.Damaged([]Damage{*other.accepted})) && !d.accepts(whole.Damaged([]Damage{*other.accepted, *f.accepted})) {
			return true
		}
	}
	return false
}

func (d *damageControl) reportFiles(chosen int, needed, unneeded []*changedFile) {
	const name = "damaged_files"
	rejected := 0
	for _, f := range d.files {
		if f.isRejected() {
			rejected++
		}
	}

	rest, user := "", "acknowledged work"
	if d.AtomicOnly {
		user = "the program"
	}
	if len(unneeded) > 0 {
		rest = "; it passed with damage to " + ListFiles(pathsOf(unneeded)) + ", which " + user + " does not seem to need"
	}
	if chosen < len(d.files) {
		rest += "; the budget left out " + format.Plural(len(d.files)-chosen, "more file")
	}

	switch {
	case len(needed) > 0 && d.AtomicOnly:
		d.report(name, true, "the check passes with damage to %s, so it cannot see a crash that leaves an update half done", ListFiles(pathsOf(needed)))
	case len(needed) > 0:
		d.report(name, true, "the check passes although %s, so it cannot see a crash that does the same", describeDamage(needed))
	case rejected > 0 || rest != "":
		d.report(name, false, "the check failed, as it should, on damage to %s of the workload%s", format.Plural(rejected, "file"), rest)
	default:
		return
	}
	result := &d.results[len(d.results)-1]
	result.Files, result.seesNoDamage = pathsOf(append(needed, unneeded...)), d.AtomicOnly && rejected == 0
}

// pathsOf lists each path once, although a file can be both changed and removed.
func pathsOf(files []*changedFile) (paths []Name) {
	for _, f := range files {
		if !slices.Contains(paths, f.path) {
			paths = append(paths, f.path)
		}
	}
	return paths
}

// describeDamage returns a clause that says what the control has done to files.
func describeDamage(files []*changedFile) string {
	var changed, removed []Name
	for _, f := range files {
		if f.removed != 0 {
			removed = append(removed, f.path)
		} else {
			changed = append(changed, f.path)
		}
	}

	var clauses []string
	if len(changed) > 0 {
		clauses = append(clauses, "acknowledged changes to "+ListFiles(changed)+" are lost or damaged")
	}
	if len(removed) > 0 {
		clauses = append(clauses, "the unsynced removal of "+ListFiles(removed)+" is undone")
	}
	return format.List(clauses)
}
