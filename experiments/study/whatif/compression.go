package whatif

import (
	"fmt"
	"math"

	"tornpage/engine/host"
	"tornpage/experiments/study/whatif/pgwal"
	"tornpage/internal/format"
)

const sampleSize = 512

// encoderError allows for the difference between the Go encoders used here and the C
// libraries that PostgreSQL links. The pglz encoder gives the same bytes.
var encoderError = [...]float64{pgwal.PGLZ: 0, pgwal.LZ4: 0.10, pgwal.Zstd: 0.15}

// imageSample is a uniform sample of the page images (reservoir sampling).
type imageSample struct {
	n, cost, plainCost int64
	byMethod           [pgwal.UnknownMethod + 1]int64
	kept               []sampledImage
	rand               host.Rand
}

type sampledImage struct {
	pgwal.Image
	lsn      pgwal.LSN
	relation *imageTotals
}

// imageTotals describes all images of one relation.
type imageTotals struct{ plainCost int64 }

func (s *imageSample) add(lsn pgwal.LSN, im *pgwal.Image, rel *imageTotals) {
	s.n++
	s.byMethod[im.Compression]++
	s.cost += int64(im.Cost())
	s.plainCost += int64(im.UncompressedCost())
	rel.plainCost += int64(im.UncompressedCost())
	if im.Bytes == nil {
		return
	}
	slot := uint64(len(s.kept))
	if slot < sampleSize {
		s.kept = append(s.kept, sampledImage{})
	} else if slot = s.rand.N(uint64(s.n)); slot >= sampleSize {
		return
	}
	bytes := append(s.kept[slot].Bytes[:0], im.Bytes...)
	s.kept[slot] = sampledImage{*im, lsn, rel}
	s.kept[slot].Bytes = bytes
}

// compressionRatios gives the size of images under some method, relative to their uncompressed size.
type compressionRatios struct {
	byRelation map[*imageTotals]float64 // of the relations in the sample
	overall    float64
	scales     [3]float64 // factors for the estimate, and for its low and high bound
}

// predictCompression predicts the volume under each method that the server has. feedback may be nil.
func (a *analyzer) predictCompression(total int64, info pgwal.Info, feedback *feedbackModel) (all []Prediction, err error) {
	a.imageBytes = map[string]float64{}
	unknown := info.Version == 0 && !info.Since15
	is14 := info.Version == 14 || unknown && info.Probably14
	for method := range pgwal.UnknownMethod {
		if is14 && method > pgwal.PGLZ {
			break
		}
		p, ratios, err := a.predictMethod(total, method)
		if err != nil {
			return nil, err
		}
		if a.images.n > 0 && p.WALBytes > 0 {
			a.imageBytes[method.String()] = float64(p.WALBytes-total+a.images.cost) / float64(a.images.n)
		}
		if feedback != nil && a.images.byMethod[method] != a.images.n {
			p = feedback.withCompression(p, ratios)
		}
		if is14 && method == pgwal.PGLZ {
			p.Setting = "wal_compression=on" // a boolean in that version
		}
		if unknown && method == pgwal.PGLZ {
			p.Why = append(p.Why, "wal_compression=lz4 and zstd need PostgreSQL 15 or later, and the text does not name its version; set --pg-version.")
		}
		all = append(all, p)
	}
	return all, nil
}

// predictMethod predicts the volume under one method, with the checkpoints of the input.
func (a *analyzer) predictMethod(total int64, method pgwal.Compression) (Prediction, compressionRatios, error) {
	s := &a.images
	p, ratios := Prediction{Setting: "wal_compression=" + method.String()}, compressionRatios{overall: 1, scales: [3]float64{1, 1, 1}}
	rest := total - s.cost
	p.shift(rest, rest, rest)
	switch {
	case s.byMethod[method] == s.n:
		p.shift(s.cost, s.cost, s.cost)
	case method == pgwal.Uncompressed && s.byMethod[pgwal.UnknownMethod] == 0:
		p.shift(s.plainCost, s.plainCost, s.plainCost)
	case len(s.kept) == 0:
		p.WALBytes, p.High = 0, rest+s.plainCost
		if method == pgwal.Uncompressed {
			p.Low = total
		}
		p.Why = []string{"Text does not contain the page images, so their compression can only be bounded. Use the segment files."}
	default:
		ratios.byRelation = map[*imageTotals]float64{}
		cost, margin, err := a.compressSample(method, ratios.byRelation)
		if err != nil {
			return p, ratios, err
		}
		p.shift(cost, max(0, cost-margin), min(s.plainCost, cost+margin))
		p.Why = []string{fmt.Sprintf("Compression was measured on %d of %s images. The range covers the sampling error and, "+
			"for lz4 and zstd, the difference from the server's libraries.", len(s.kept), format.Count(s.n))}
		relative := float64(margin) / float64(max(1, cost))
		ratios.overall, ratios.scales = float64(cost)/float64(s.plainCost), [3]float64{1, max(0, 1-relative), 1 + relative}
	}
	return p, ratios, nil
}

// compressSample estimates the cost of all images under method. Compression ratios
// differ mostly between relations, so each well-sampled relation gets its own, which is stored in ratios.
func (a *analyzer) compressSample(method pgwal.Compression, ratios map[*imageTotals]float64) (cost, margin int64, err error) {
	const minSamples = 4
	type stratum struct{ plain, packed, population float64 }
	s, samples := &a.images, map[*imageTotals]int{}
	for _, im := range s.kept {
		samples[im.relation]++
	}
	pooled := &stratum{population: float64(s.plainCost)}
	strata, packed := map[*imageTotals]*stratum{}, make([]int, len(s.kept))
	for i, im := range s.kept {
		if packed[i] = im.Cost(); im.Compression != method {
			plain, err := a.codec.Decompress(im.Image)
			if err == nil {
				packed[i], err = a.codec.CompressedCost(plain, method)
			}
			if err != nil {
				return 0, 0, fmt.Errorf("record at %v: %w", im.lsn, err)
			}
		}
		if samples[im.relation] < minSamples {
			strata[im.relation] = pooled
		} else if strata[im.relation] == nil {
			strata[im.relation] = &stratum{population: float64(im.relation.plainCost)}
			pooled.population -= float64(im.relation.plainCost)
		}
		strata[im.relation].plain += float64(im.UncompressedCost())
		strata[im.relation].packed += float64(packed[i])
	}
	var estimate, covered, variance float64
	for i, im := range s.kept {
		st, plain := strata[im.relation], float64(im.UncompressedCost())
		weight := st.population / st.plain
		ratios[im.relation] = st.packed / st.plain
		residual := weight * (float64(packed[i]) - plain*st.packed/st.plain)
		estimate, covered, variance = estimate+weight*float64(packed[i]), covered+weight*plain, variance+residual*residual
	}
	estimate *= float64(s.plainCost) / covered
	standardError := math.Sqrt(variance * (1 - float64(len(s.kept))/float64(s.n)))
	return int64(math.Round(estimate)), int64(3*standardError + encoderError[method]*estimate), nil
}
