package whatif

import (
	"cmp"
	"fmt"
	"slices"

	"tornpage/experiments/study/whatif/pgwal"
	"tornpage/internal/format"
)

// analyzer accumulates one pass over the log.
type analyzer struct {
	imageBytes map[string]float64 // see Result.ImageBytes

	types      []typeVolume // by Type.Index
	relations  []*relation  // in order of first appearance
	byID       map[pgwal.Relation]*relation
	recent     [64]*relation // a cache in front of byID
	noRelation Volume
	pages      int64

	fpwOff, sawFPWOff bool  // the server's setting
	forcedBytes       int64 // images that no setting removes
	hintCost          int64 // images of FPI_FOR_HINT, which version 14 also writes with FPW off
	// Extensions can force an image without the record saying so. These are the costs of
	// their images that were assumed to be forced, and of those assumed not to be.
	genericKept, genericDropped int64

	activity         activityLog
	touches          touchLog
	checkpoints      checkpoints
	images           imageSample
	captured, noFPWs chainLengths
	codec            pgwal.Codec
}

type typeVolume struct {
	typ *pgwal.Type
	Volume
}

// relation is the state of one relation fork.
type relation struct {
	Volume
	id     pgwal.Relation
	groups []*group
	blocks uint32 // highest block number seen, plus one
	images imageTotals

	extents    map[uint32]*extent
	last       *extent
	lastNumber uint32
}

const extentPages = 16

type extent [extentPages]pageState

type pageState struct {
	lsn              pgwal.LSN // of the last change; 0 if none was seen
	captured, noFPWs uint32    // deltas since the last image: in the input, and with FPW off
}

func newAnalyzer() *analyzer {
	return &analyzer{byID: map[pgwal.Relation]*relation{}, captured: chainLengths{}, noFPWs: chainLengths{}}
}

func (a *analyzer) relation(id *pgwal.Relation) *relation {
	slot := &a.recent[(id.Filenode+id.Fork*16)%uint32(len(a.recent))]
	if *slot == nil || (*slot).id != *id {
		if *slot = a.byID[*id]; *slot == nil {
			*slot = &relation{id: *id, extents: map[uint32]*extent{}}
			a.byID[*id], a.relations = *slot, append(a.relations, *slot)
		}
	}
	return *slot
}

func (r *relation) page(block uint32) *pageState {
	if n := block / extentPages; r.last == nil || r.lastNumber != n {
		if r.last, r.lastNumber = r.extents[n], n; r.last == nil {
			r.last = new(extent)
			r.extents[n] = r.last
		}
	}
	return &r.last[block%extentPages]
}

func (a *analyzer) addRecord(r *pgwal.Record) error {
	for r.Type.Index >= len(a.types) {
		a.types = append(a.types, typeVolume{})
	}
	t := &a.types[r.Type.Index]
	t.typ = r.Type
	a.activity.add(r)
	t.add(Volume{1, int64(r.Len), int64(r.ImageBytes)})
	owner := &a.noRelation
	for i := range r.Blocks {
		rel := a.relation(&r.Blocks[i].Relation)
		if i == 0 {
			owner = &rel.Volume
		}
		if err := a.addBlock(r, &r.Blocks[i], rel); err != nil {
			return err
		}
	}
	owner.add(Volume{Records: 1, WALBytes: int64(r.Len - r.ImageBytes)})
	switch r.Type.Kind {
	case pgwal.CheckpointStart:
		a.checkpoints.add(r.Redo)
	case pgwal.Checkpoint:
		a.checkpoints.add(r.Redo)
		fallthrough
	case pgwal.FPWChange:
		a.fpwOff, a.sawFPWOff = !r.FPW, a.sawFPWOff || !r.FPW
	}
	return nil
}

func (a *analyzer) addBlock(r *pgwal.Record, b *pgwal.Block, rel *relation) (err error) {
	p, forced := rel.page(b.Number), false
	if *p == (pageState{}) {
		a.pages++
	}
	var cost imageCost
	if b.HasImage {
		cost = imageCost{stored: uint16(b.Image.Cost()), plain: uint16(b.Image.UncompressedCost())}
		if forced, err = a.addImage(r, b, rel, p.lsn, &cost.replaced); err != nil {
			return err
		}
	} else {
		rel.group(r, b).peers.add(b.Payload)
	}
	rel.blocks = max(rel.blocks, b.Number+1)
	if r.Type.Kind != pgwal.Visible || b.ID == 0 || b.HasImage {
		rule := imageIfFirst
		if forced {
			rule = imageAlways
		} else if b.WillInit && !b.HasImage {
			rule = imageNever
		}
		a.touches.add(r.LSN, p.lsn, rel, b.Number, rule, cost)
		p.lsn = r.LSN
	}
	// Without its image, a hint record changes nothing.
	isDelta := r.Type.Kind != pgwal.Hint
	a.captured.advance(&p.captured, b.WillInit || b.HasImage && !b.Verify, isDelta)
	a.noFPWs.advance(&p.noFPWs, b.WillInit || forced && !b.Verify, isDelta)
	return nil
}

// addImage accounts for the image of a page that was last changed at prev. It sets replaced
// to the bytes that the log would have in its place.
func (a *analyzer) addImage(r *pgwal.Record, b *pgwal.Block, rel *relation, prev pgwal.LSN, replaced *int32) (forced bool, err error) {
	size, cost, kind := int64(b.Image.Len), int64(b.Image.Cost()), r.Type.Kind
	rel.add(Volume{WALBytes: size, FPIBytes: size})
	a.images.add(r.LSN, &b.Image, &rel.images)
	forced = r.ForcesImage(b)
	if kind == pgwal.Generic && !forced && !a.fpwOff {
		// Extensions force the image of a page that they append.
		if forced = b.Number == rel.blocks && rel.blocks > 0; forced {
			a.genericKept += cost
		} else {
			a.genericDropped += cost
		}
	}
	if forced || a.fpwOff { // a base backup turns images back on
		a.forcedBytes += size
	}
	if forced {
		return true, nil
	}
	im := removal{group: rel.group(r, b), cost: int(cost), payload: b.Payload}
	if im.omitted, err = im.group.measure(r, b, &a.codec); err != nil {
		return false, err
	}
	switch {
	case a.fpwOff:
	case kind == pgwal.Hint:
		a.hintCost += cost
	default:
		im.apply(fpwOffScenario)
	}
	if kind == pgwal.Hint {
		im.cost = r.Len // with fewer checkpoints the whole record goes
	}
	if *replaced = int32(im.omitted.Bytes + int(cost) - im.cost); prev != 0 {
		proof := b.Relation.Fork == 0 && (r.Type.Rmgr == "Heap" || r.Type.Rmgr == "Btree")
		a.checkpoints.addImage(repeatedImage{im, prev, r.LSN, proof}, a.pages)
	}
	return a.fpwOff, nil
}

func (a *analyzer) result(info pgwal.Info, o Options) (*Result, error) {
	res := &Result{Format: info.Format, Version: info.Version, FirstLSN: info.First.String(), LastLSN: info.Last.String(),
		Pages: a.pages, ForcedFPIBytes: a.forcedBytes, Safety: slices.Clone(safety), Warnings: info.Warnings}
	a.addShares(res)
	a.checkpoints.resolve(true)
	_, res.Cycles = a.checkpoints.cycles(info)
	off := a.predictFPWOff(res.WALBytes, info)
	res.Timeline, res.Activity = info.Timeline, a.activity.summarize(info)
	var feedback *feedbackModel
	var maxWALSize []Prediction
	if trigger := a.activity.detectSizeTrigger(info.SegmentSize, o.CheckpointTimeout.Seconds()); trigger != nil {
		if res.Activity.SizeTriggeredCheckpoints = trigger.count; !a.sawFPWOff {
			feedback = newFeedbackModel(trigger, &a.touches, &a.activity)
			maxWALSize = feedback.predictMaxWALSize()
			res.Findings = append(res.Findings, trigger.describe(res.Activity.Checkpoints))
		}
	}
	if percent := res.Activity.unusedPercent(); percent >= 25 {
		res.Findings = append(res.Findings, fmt.Sprintf("%.1f%% of the %s of segments is unused space after segment switches, which archive_timeout, "+
			"base backups and pg_switch_wal() cause. The predictions count only the %s bytes of records; to shrink the archive, compress it or raise archive_timeout.",
			percent, size(res.Activity.SegmentBytes), format.Count(res.WALBytes)))
	}
	compression, err := a.predictCompression(res.WALBytes, info, feedback)
	if err != nil {
		return nil, err
	}
	res.ImageBytes = a.imageBytes
	spacing := a.predictCheckpoints(res.WALBytes, info)
	res.WALBytesFPWOff, res.WALBytesCheckpointX2 = off.WALBytes, spacing[0].WALBytes
	res.Predictions = slices.Concat([]Prediction{off}, compression, maxWALSize, spacing)
	res.Chains = a.chains(o.Thresholds)
	return res, nil
}

func (a *analyzer) addShares(res *Result) {
	rmgrs := map[string]Volume{}
	for _, t := range a.types {
		if t.Records > 0 {
			res.add(t.Volume)
			res.Types = append(res.Types, Share{t.typ.Rmgr + "/" + t.typ.Name, t.Volume})
			t.add(rmgrs[t.typ.Rmgr])
			rmgrs[t.typ.Rmgr] = t.Volume
		}
	}
	for name, v := range rmgrs {
		res.Rmgrs = append(res.Rmgrs, Share{name, v})
	}
	res.Relations = []Share{{"(no relation)", a.noRelation}}
	for _, rel := range a.relations {
		res.Relations = append(res.Relations, Share{rel.id.String(), rel.Volume})
	}
	for _, shares := range [][]Share{res.Rmgrs, res.Types, res.Relations} {
		slices.SortFunc(shares, func(x, y Share) int { return cmp.Or(cmp.Compare(y.WALBytes, x.WALBytes), cmp.Compare(x.Name, y.Name)) })
	}
}
