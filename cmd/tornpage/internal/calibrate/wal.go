package calibrate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"

	"tornpage/experiments/study/whatif"
)

// fewestRecords is the size below which a sample of the WAL says too little.
const fewestRecords = 100

// compressionMethods are the values of wal_compression.
var compressionMethods = [...]string{"off", "pglz", "lz4", "zstd"}

// walSample is what WAL files add to the statistics. All fields are totals, so samples can be added.
type walSample struct {
	records, commits float64
	bytes            float64
	recordBytes      float64 // what full_page_writes = off would leave
	// Index builds and table rewrites force images, which full_page_writes = off does not remove.
	images, forcedImages, forcedBytes float64
	// imageBytes is what the images would add to the WAL under each of compressionMethods; 0 if that is unknown.
	imageBytes [len(compressionMethods)]float64
}

func (s *walSample) add(other walSample, weight float64) {
	s.records += weight * other.records
	s.commits += weight * other.commits
	s.bytes += weight * other.bytes
	s.recordBytes += weight * other.recordBytes
	s.images += weight * other.images
	s.forcedImages += weight * other.forcedImages
	s.forcedBytes += weight * other.forcedBytes
	for i, bytes := range other.imageBytes {
		s.imageBytes[i] += weight * bytes
	}
}

// compressedShares returns the size of an image by value of wal_compression, as a share of the uncompressed one. s may be nil.
func (s *walSample) compressedShares() map[string]float64 {
	shares := map[string]float64{}
	for i, method := range compressionMethods {
		if s != nil && s.imageBytes[0] > 0 && s.imageBytes[i] != 0 {
			shares[method] = min(max(s.imageBytes[i]/s.imageBytes[0], 0.01), 1)
		}
	}
	return shares
}

// readWAL analyzes WAL that was written with the given wal_compression.
func readWAL(ctx context.Context, o whatif.Options, compression string) (walSample, *whatif.Result, error) {
	r, err := whatif.Analyze(ctx, o)
	if err != nil {
		return walSample{}, nil, err
	}
	s := walSample{records: float64(r.Records), bytes: float64(r.WALBytes), recordBytes: float64(r.WALBytesFPWOff)}
	for _, t := range r.Types {
		if t.Name == "Transaction/COMMIT" || t.Name == "Transaction/COMMIT_PREPARED" {
			s.commits += float64(t.Records)
		}
	}
	if r.ImageBytes[compression] == 0 || r.ImageBytes["off"] == 0 {
		return s, r, nil
	}

	// Forced images are taken to have the mean size.
	s.images = float64(r.FPIBytes) / r.ImageBytes[compression]
	s.forcedBytes = float64(r.ForcedFPIBytes)
	s.forcedImages = s.forcedBytes / r.ImageBytes[compression]

	// A record with an image omits the data that the image contains, so an image adds less than its size.
	omitted := float64(r.WALBytesFPWOff - (r.WALBytes - r.FPIBytes) - r.ForcedFPIBytes)
	for i, method := range compressionMethods {
		if size, ok := r.ImageBytes[method]; ok {
			s.imageBytes[i] = size*s.images - omitted
		}
	}
	return s, r, nil
}

// walPart describes the WAL between two positions.
type walPart struct {
	walSample
	from, to float64
}

// readWALPart reads a part of the WAL at path. The result has the range that was there to read.
func readWALPart(ctx context.Context, path string, from, to float64, compression string) (walPart, error) {
	format := func(position float64) string {
		return fmt.Sprintf("%X/%X", uint64(position)>>32, uint32(uint64(position)))
	}
	s, r, err := readWAL(ctx, whatif.Options{Paths: []string{path}, StopAtDamage: true, Start: format(from), End: format(to)}, compression)
	if err != nil {
		return walPart{}, err
	}

	parse := func(lsn string) float64 {
		var high, low uint64
		_, _ = fmt.Sscanf(lsn, "%X/%X", &high, &low) // whatif has formatted it
		return float64(high<<32 | low)
	}
	// Only the start of the last record is known, so a range that is nearly complete counts as complete.
	const slack = 1 << 20
	part := walPart{s, parse(r.FirstLSN), parse(r.LastLSN)}
	if part.from < from+slack {
		part.from = from
	}
	if part.to > to-slack {
		part.to = to
	}
	return part, nil
}

// sumParts adds up what lies between two positions, and returns the share of that range that it covers.
func sumParts(parts []walPart, from, to float64) (sum walSample, covered float64) {
	for _, part := range parts {
		if overlap := min(to, part.to) - max(from, part.from); overlap > 0 {
			sum.add(part.walSample, overlap/(part.to-part.from))
			covered += overlap / (to - from)
		}
	}
	return sum, covered
}

// samplePart describes the WAL between two positions from a few evenly spaced pieces. whatif needs
// memory for each page that it meets, so the size of a piece bounds the memory, and their number the CPU time.
func samplePart(ctx context.Context, path string, from, to float64, compression string) (walPart, error) {
	const pieceBytes, mostPieces = 4 << 20, 4
	count := min(math.Ceil((to-from)/pieceBytes), mostPieces)
	stride := math.Ceil((to - from) / count)

	var pieces []walPart
	var lastErr error
	for start := from; start < to; start += stride {
		piece, err := readWALPart(ctx, path, start, min(start+stride, start+pieceBytes, to), compression)
		if err != nil { // the server may have recycled it
			lastErr = err
			continue
		}
		pieces = append(pieces, piece)
	}

	sum, covered := sumParts(pieces, from, to)
	if covered == 0 {
		return walPart{}, cmp.Or(lastErr, errors.New("it has no records from the watch"))
	}
	part := walPart{from: from, to: to}
	part.add(sum, 1/covered)
	return part, nil
}

// partSeconds is how often a follower reads the new WAL.
const partSeconds = 10

// walFollower reads the server's WAL during the watch. Afterwards the server would have
// recycled most of it, and with it any bulk load. Its methods do nothing on nil.
type walFollower struct {
	ranges chan [2]float64
	done   chan struct{}

	// Of the WAL that has not been handed to the reader yet.
	from, to          float64
	since, checkpoint float64

	// The reader owns these until done is closed.
	parts []walPart
	err   error // the last one
}

func followWAL(ctx context.Context, directory, compression string) *walFollower {
	f := &walFollower{ranges: make(chan [2]float64, 1), done: make(chan struct{})}
	go func() {
		defer close(f.done)
		for r := range f.ranges {
			part, err := samplePart(ctx, directory, r[0], r[1], compression)
			if err != nil {
				f.err = err
			} else {
				f.keep(part)
			}
		}
	}()
	return f
}

// keep stores a part. In a long watch it joins neighbours, to bound the memory.
func (f *walFollower) keep(part walPart) {
	const mostParts = 10_000
	if len(f.parts) == mostParts {
		for i := range mostParts / 2 {
			joined, next := f.parts[2*i], f.parts[2*i+1]
			joined.add(next.walSample, 1)
			joined.to = next.to
			f.parts[i] = joined
		}
		f.parts = f.parts[:mostParts/2]
	}
	f.parts = append(f.parts, part)
}

// advance hands new WAL to the reader, and never waits for it. A part also ends when
// checkpoint changes, so that parts add up to whole cycles.
func (f *walFollower) advance(s sample, checkpoint float64) {
	if f == nil {
		return
	}
	f.to = s.flushedLSN
	if f.from == 0 || f.to < f.from {
		f.from, f.since, f.checkpoint = f.to, s.totals[seconds], checkpoint
	}

	elapsed := s.totals[seconds] - f.since
	due := elapsed >= partSeconds || checkpoint != f.checkpoint && elapsed >= partSeconds/3.0
	if !due || f.to == f.from {
		return
	}
	select {
	case f.ranges <- [2]float64{f.from, f.to}:
		f.from, f.since, f.checkpoint = f.to, s.totals[seconds], checkpoint
	default:
	}
}

// stop reads the rest, and returns all parts. It returns an error only if there are none.
func (f *walFollower) stop() ([]walPart, error) {
	if f == nil {
		return nil, nil
	}
	if f.to > f.from {
		f.ranges <- [2]float64{f.from, f.to}
	}
	close(f.ranges)
	<-f.done

	if len(f.parts) == 0 {
		return nil, f.err
	}
	return f.parts, nil
}
