package calibrate

import (
	"cmp"
	"math"
	"slices"
)

// disk is a device on which a flush of n pages takes sync + max(request, n*page) seconds.
type disk struct {
	sync    float64
	page    float64 // transfer time
	request float64 // 1/IOPS; 0 if there is no such limit
}

func (d disk) flushSeconds(pages float64) float64 { return d.sync + max(d.request, pages*d.page) }

func (d disk) slowed(factor float64) disk {
	return disk{d.sync * factor, d.page * factor, d.request * factor}
}

// sizeGroup is the flushes of about one size. Their lower quartile leaves out those that queued behind other writes.
type sizeGroup struct{ count, pages, seconds float64 }

type sizeGroups []sizeGroup

func groupBySize(flushes []flush) (groups sizeGroups) {
	sorted := slices.SortedFunc(slices.Values(flushes), func(a, b flush) int { return cmp.Compare(a.pages, b.pages) })
	fewest := max(12, len(sorted)/50)
	for len(sorted) >= fewest {
		n := fewest
		for n < len(sorted) && sorted[n].pages == sorted[n-1].pages {
			n++
		}
		groups = append(groups, sizeGroup{float64(n), sorted[n/2].pages, quartileSeconds(sorted[:n])})
		sorted = sorted[n:]
	}
	return groups
}

// The transfer times of a page that are tried: from 8 GB/s to 8 kB/s.
const fastestPage, slowestPage = 1e-6, 1.0

// fitWithRequest returns the least-squares disk among those with a given request time, and its squared error.
func (groups sizeGroups) fitWithRequest(request float64) (best disk, leastError float64) {
	leastError = math.Inf(1)
	for page := fastestPage; page < slowestPage; page *= 1.01 {
		d := disk{page: page, request: request}
		var rest, count, squares float64
		for _, g := range groups {
			rest += g.count * (g.seconds - d.flushSeconds(g.pages))
			count += g.count
		}
		d.sync = max(rest/count, 0)
		for _, g := range groups {
			squares += g.count * math.Pow(g.seconds-d.flushSeconds(g.pages), 2)
		}
		if squares < leastError {
			best, leastError = d, squares
		}
	}
	return best, leastError
}

// longestRequest bounds the request time: even the smallest flush needs one request.
func (groups sizeGroups) longestRequest() float64 { return 0.9 * groups[0].seconds }

// fit returns the disk that explains the flushes best. It has an IOPS limit only if that
// halves the error, which takes small flushes that are no faster than larger ones.
func (groups sizeGroups) fit() disk {
	const steps, fewestGroups = 30, 5
	best, leastError := groups.fitWithRequest(0)
	leastError /= 2
	for i := 1.0; i <= steps && len(groups) >= fewestGroups; i++ {
		if d, squares := groups.fitWithRequest(groups.longestRequest() * i / steps); squares < leastError {
			best, leastError = d, squares
		}
	}
	return best
}
