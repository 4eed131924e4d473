package crash

import (
	"fmt"
	"maps"
	"slices"
	"sort"

	"tornpage/internal/format"
	"tornpage/internal/pass"
)

// Control is the result of giving a check images that it must reject. A search without a failure
// proves something only about the kinds of damage that the check can see.
type Control struct {
	Name   string `json:"name"`            // lost_work, no_syncs, damaged_files, empty_directory or late_acknowledgements
	Images int    `json:"images"`          // that were checked
	IsGap  bool   `json:"gap"`             // the test cannot see this kind of damage
	Text   string `json:"message"`         // a clause that says what happened
	Files  []Name `json:"files,omitempty"` // of damaged_files: those whose damage the check accepts

	seesNoDamage bool // of damaged_files: the check rejects that of no file, and the test has no other control
}

// The names of the controls that a check must not accept, because its pass would prove nothing.
const (
	EmptyDirectory = "empty_directory"
	LostWork       = "lost_work"
)

// Gaps returns the controls that keep a search without failures from being a pass.
// atomicOnly is how the caller's user sets Promises.AtomicOnly.
func Gaps(controls []Control, atomicOnly string) pass.Gaps {
	var evidence pass.Evidence

	// A check that accepts an empty directory is blind to everything, so that comes first.
	for _, c := range slices.Backward(controls) {
		need := pass.Need{Fact: pass.Fact{Kind: pass.Rejection, Name: c.Name}, Reason: c.Text}
		switch {
		case c.Name == EmptyDirectory:
			need.Reason, need.Next = "the check accepts an empty directory", "let it fail if a file or acknowledged work is missing"
		case c.seesNoDamage:
			need.Next = "let it read the files, and fail unless they have their old or their new contents"
		case c.Name == LostWork:
			need.Next = "acknowledge each commit, and let the check fail if acknowledged work is missing; " +
				"if the program promises no durability, use " + atomicOnly
		default:
			continue
		}

		evidence.Need(need)
		if !c.IsGap {
			evidence.Show(need.Fact)
		}
	}
	return evidence.Gaps()
}

// Promises holds what the user has said about a program, because no recording shows it.
type Promises struct {
	// AtomicOnly means that a crash may undo any update, but must not leave one half done.
	AtomicOnly bool
	// BatchedAcks means that acknowledgements which arrive at once were also given at once.
	BatchedAcks bool
}

// Controls tests a check that has passed a search of the recording. It samples up to limit
// images for a control that needs a search of its own.
func (r *Recording) Controls(promises Promises, harshest Model, limit int, seed uint64, check func(Image) error) []Control {
	c := &controller{Recording: r, Promises: promises, check: check, verdicts: map[imageKey]bool{}, batches: r.ackBatches()}
	_, c.acks = r.afterSetup()
	for _, o := range r.Ops[r.SetupOps:] {
		if o.Kind == OpAck {
			c.acks = append(c.acks, string(o.Data))
		}
	}

	if c.AtomicOnly {
		c.tryDamagedFiles(limit) // lost work is allowed, and the syncs may serve only durability
		c.tryEmptyDirectory()
		return c.results
	}

	c.tryLostWork()
	if harshest != Kill && slices.ContainsFunc(r.Ops[r.SetupOps:], func(o Op) bool { return o.Kind == OpSync }) {
		c.tryWithoutSyncs(harshest, limit, seed)
	}

	if slices.ContainsFunc(c.results, func(result Control) bool { return !result.IsGap }) {
		c.tryLateAcks(harshest, limit, seed)
		c.tryDoubtfulAcks(harshest, limit)
	}

	c.tryDamagedFiles(limit)
	c.tryEmptyDirectory()
	return c.results
}

// ReplayControls tests a check that has passed a saved image. If the recording begins and ends with files, it must reject an empty directory.
func (r *Recording) ReplayControls(check func(Image) error) []Control {
	c := &controller{Recording: r, check: check, verdicts: map[imageKey]bool{}}
	if !r.Initial().isEmpty() && !r.Final().isEmpty() {
		c.tryEmptyDirectory()
	}
	return c.results
}

func (img Image) isEmpty() bool { return len(maps.Collect(img.State.List(Root))) == 0 }

// controller is one call of Controls.
type controller struct {
	*Recording
	Promises
	check    func(Image) error
	acks     []string // of the whole recording
	batches  []ackBatch
	verdicts map[imageKey]bool // true if the check passed
	images   int               // tried for the current control
	results  []Control
	replayer Replayer // for imageAt
	crasher  Replayer // for durableAt

	endsWithShutdown bool // the last acknowledgement promises nothing that the check asks for
}

// ackBatch is a run of acknowledgements with no file operation between them.
type ackBatch struct {
	start, end int // indexes in Recording.Ops
	before     int // number of earlier acknowledgements
}

func (r *Recording) ackBatches() (batches []ackBatch) {
	count := 0
	for i := range r.Ops {
		if r.Ops[i].Kind != OpAck {
			continue
		}
		if n := len(batches); n > 0 && batches[n-1].end == i {
			batches[n-1].end++
		} else if i >= r.SetupOps {
			batches = append(batches, ackBatch{i, i + 1, count})
		}
		count++
	}
	return batches
}

func (c *controller) accepts(img Image) bool {
	c.images++
	passed, known := c.verdicts[img.key()]
	if !known || passed && img.Watched != nil {
		passed = c.check(img) == nil
		c.verdicts[img.key()] = passed
	}
	return passed
}

// acceptsWith checks an image with other acknowledgements. It bypasses the verdicts, which tell only their number apart.
func (c *controller) acceptsWith(img Image, acks []string) bool {
	c.images++
	img.Acked = slices.Clip(acks)
	return c.check(img) == nil
}

// durableAt returns the files of a point without anything that the model can lose.
func (c *controller) durableAt(model Model, point int) Image {
	d := c.crasher.at(c.Recording, model, point)
	return d.image(d.lose(func(*effect) bool { return model != Kill })).detach()
}

// imageAt returns the undamaged files of a point.
func (c *controller) imageAt(point int) Image {
	return c.replayer.Image(c.Recording, Crash{Model: Kill, Point: point})
}

// commits returns the batches that follow a file operation. An earlier line, such as a banner, acknowledges nothing.
// If the program promises only atomicity, its whole run counts as one commit.
func (c *controller) commits() []ackBatch {
	if c.AtomicOnly {
		return []ackBatch{{start: len(c.Ops), end: len(c.Ops)}}
	}
	return slices.DeleteFunc(slices.Clone(c.batches), func(b ackBatch) bool { return b.start == c.SetupOps })
}

// acceptsAt checks the undamaged files of a point together with a number of acknowledgements.
func (c *controller) acceptsAt(point, acks int) bool {
	img := c.imageAt(point)
	img.Acked = c.acks[:acks:acks]
	return c.accepts(img)
}

func (c *controller) report(name string, isGap bool, text string, args ...any) {
	c.results = append(c.results, Control{Name: name, Images: c.images, IsGap: isGap, Text: fmt.Sprintf(text, args...)})
	c.images = 0
}

// tryLostWork combines all acknowledgements with the files of earlier ones.
func (c *controller) tryLostWork() {
	const name = LostWork

	batches := c.commits()
	if len(batches) == 0 {
		c.report(name, true, "the workload acknowledged nothing after its first file operation, so no image tests durability")
		return
	}

	// accepts(i) loses the work that batch i and all later ones acknowledge.
	accepts := func(i int) bool {
		if i == 0 {
			return c.acceptsAt(c.SetupOps, len(c.acks))
		}
		return c.acceptsAt(batches[i-1].end, len(c.acks))
	}
	since := func(i int) string {
		return fmt.Sprintf("the work after acknowledgement %d of %d", batches[i].before, len(c.acks))
	}

	// The last line may only announce a shutdown, so missing that one loss is no gap.
	last := len(batches) - 1
	half := max(0, min(len(batches)/2, last-1))
	switch {
	case accepts(0): // a check that skips missing files can accept this, and still reject smaller losses
		c.report(name, true, "the check passes on the initial files together with every acknowledgement, "+
			"so it cannot see the loss of acknowledged work")
	case !accepts(last):
		c.report(name, false, "the check failed, as it should, when the last acknowledged work was lost")
	case !accepts(half):
		c.endsWithShutdown = true
		c.report(name, false, "the check failed, as it should, when earlier acknowledged work was lost, "+
			"but it passed without %s", since(last))
	default:
		c.report(name, true, "the check passes without %s, so it sees only some losses of acknowledged work", since(half))
	}
}

// withoutSyncs returns the recording that the workload would make without the chosen syncs. The
// operations keep their numbers.
func (r *Recording) withoutSyncs(chosen func(index int) bool) *Recording {
	ops := slices.Clone(r.Ops)
	for i := r.SetupOps; i < len(ops); i++ {
		o := &ops[i]
		o.Durable = o.Durable && !chosen(i)
		if o.onlyPersists() && chosen(i) {
			o.Kind, o.Starts, o.Waits = OpWriteback, false, false // which does nothing
		}
	}

	unsynced := r.withOps(ops)
	unsynced.Context, unsynced.original = "", nil // its operations have other classes
	return unsynced
}

// tryWithoutSyncs searches the recording as if the workload never synced.
func (c *controller) tryWithoutSyncs(model Model, limit int, seed uint64) {
	const name = "no_syncs"

	unsynced := c.withoutSyncs(func(int) bool { return true })
	for img := range unsynced.likelyThenSample(model, limit, seed) {
		if !c.accepts(img) {
			c.report(name, false, "the check failed, as it should, when the workload's syncs were removed")
			return
		}
	}
	c.report(name, true, "the check passes on %s of the workload with its syncs removed, so it may not see a missing sync",
		format.Plural(c.images, "crash image"))
}

// emptyDirectory returns the final image without its files.
func (c *controller) emptyDirectory() Image {
	var everything []Damage
	img := c.Final()
	for name := range img.State.List(Root) {
		everything = append(everything, Damage{Entry: Entry{Root, name}, Kind: Removed})
	}
	return img.Damaged(everything)
}

// tryEmptyDirectory comes last, because it needs the verdicts of the other controls.
func (c *controller) tryEmptyDirectory() {
	c.images = 0

	// A correct program may leave an empty directory. Its check must then reject something else.
	promisesFiles := !c.AtomicOnly && len(c.commits()) > 0
	mayBeEmpty := c.Final().isEmpty() || c.Initial().isEmpty() && !promisesFiles
	if mayBeEmpty && slices.Contains(slices.Collect(maps.Values(c.verdicts)), false) {
		return
	}

	if c.accepts(c.emptyDirectory()) {
		c.report(EmptyDirectory, true, "the check also passes on an empty directory; make sure that it reads the crash image")
	}
}

// mayBeLate reports whether some acknowledgements of a batch may have been given before the others.
func (c *controller) mayBeLate(b ackBatch) bool {
	held := sort.SearchInts(c.heldAcks, b.start)
	isHeld := held < len(c.heldAcks) && c.heldAcks[held] < b.end
	return isHeld && !c.BatchedAcks && !c.isAnsweredAtOnce(b)
}

// tryLateAcks examines the largest batch of acknowledgements that may be late. If some earlier files satisfy the
// check for a part of the batch only, that part was due earlier than it was recorded.
func (c *controller) tryLateAcks(model Model, limit int, seed uint64) {
	batch, from := ackBatch{}, c.SetupOps
	for i, b := range c.batches {
		if b.end-b.start <= batch.end-batch.start || !c.mayBeLate(b) {
			continue
		}
		batch = b
		if i > 0 {
			from = c.batches[i-1].end
		}
	}
	size := batch.end - batch.start
	if size < 2 {
		return
	}

	// Lines from separate calls may be a group commit, unless a sync separates their work.
	isOneCall := c.Ops[batch.end-2].Joined
	var points []int
	for point := from + 1; point < batch.start; point++ {
		if !c.Ops[point-1].Joined && (isOneCall || c.Ops[point].Kind == OpSync) {
			points = append(points, point)
		}
	}

	complete := sort.Search(len(points), func(i int) bool { return c.acceptsAt(points[i], batch.before+size) })
	if complete == 0 {
		return
	}
	due := sort.Search(size, func(n int) bool { return !c.acceptsAt(points[complete-1], batch.before+n+1) })
	if due == 0 || c.acceptsAt(from, batch.before+due) {
		return
	}

	advice := "if the output is buffered, flush it after each line or use stdbuf -oL"
	if len(c.replies) > 0 {
		if c.followsOnlyGreetings(batch) || c.passesWithPromptClient(model, limit, seed) {
			c.images = 0
			return
		}
		advice = "the server may have replied to some before their work was durable; " +
			"give each connection its own client process, which prints each line unbuffered before it sends the next request"
	}
	c.report("late_acknowledgements", true, "acknowledgements %d to %d arrived at once, although their work ended at different times, "+
		"so few images test them; %s; if they are meant as one batch, pass --batched-acks", batch.before+1, batch.before+size, advice)
}

// tryDoubtfulAcks examines up to limit acknowledgements that may have been given earlier than they are recorded.
// That matters only if the check fails when everything unsynced is lost at the earlier point.
func (c *controller) tryDoubtfulAcks(model Model, limit int) {
	defer func() { c.images = 0 }()
	for i := range min(limit, len(c.doubtfulAcks)) {
		ack := c.doubtfulAcks[i*len(c.doubtfulAcks)/min(limit, len(c.doubtfulAcks))]
		batch := c.batches[sort.Search(len(c.batches), func(i int) bool { return c.batches[i].end > ack.op })]
		number := batch.before + ack.op - batch.start + 1

		img := c.durableAt(model, ack.earliest)
		img.Acked = c.acks[:number:number]
		if !c.accepts(img) {
			c.report("late_acknowledgements", true, "acknowledgement %d may have been given before its work was durable: %s", number, ack.reason)
			return
		}
	}
}
