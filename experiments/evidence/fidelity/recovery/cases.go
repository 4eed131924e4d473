package recovery

import (
	"fmt"
	"slices"

	"tornpage/experiments/evidence/measured"
)

// series is a data set and a configuration: one run of transactions, from whose
// middle crashed disks are taken.
type series struct {
	scale  int64
	images bool
	pglz   bool
	cases  []kase // in the order of their transactions
}

func (s *series) group() string {
	switch {
	case s.pglz:
		return "full_page_writes=on, pglz"
	case s.images:
		return "full_page_writes=on"
	}
	return "full_page_writes=off"
}

// kase is one recovery. The figures are means over the runs there.
type kase struct {
	scale  int64
	txns   int
	cold   bool
	ahead  bool // recovery_prefetch
	runs   int  // 0: it was not measured there
	facts  facts
	series string
}

func (k *kase) name() string {
	cache, ahead := "warm", ""
	if k.cold {
		cache = "cold"
	}
	if !k.ahead {
		ahead = ", no reading ahead"
	}
	return fmt.Sprintf("scale %d, %d transactions, %s%s", k.scale, k.txns, cache, ahead)
}

// facts are the quantities of a recovery.
type facts struct {
	Records, Bytes, Images, Pages, Seconds float64
	Ahead                                  float64 // pages that the device was asked for ahead of redo
}

// all gives the cases of the file in series, in their order there.
func all() []series {
	var out []series
	for _, r := range measured.Read(measured.Recovery) {
		k := kase{scale: r.Int("scale"), txns: int(r.Int("txns_since_checkpoint")), cold: r.Text("os_cache") == "cold",
			ahead: r.Text("recovery_prefetch") == "try", runs: 1,
			facts: facts{Records: r.Float("wal_records"), Bytes: r.Float("wal_bytes_redo_to_end"), Images: r.Float("wal_fpi"),
				Pages: r.Float("end_of_recovery_checkpoint_buffers"), Seconds: r.Float("redo_elapsed_s")}}
		s := series{scale: k.scale, images: r.On("full_page_writes"), pglz: r.Text("wal_compression") == "pglz"}
		k.series = s.group()
		i := slices.IndexFunc(out, func(o series) bool { return o.scale == s.scale && o.group() == s.group() })
		if i < 0 {
			i = len(out)
			out = append(out, s)
		}
		out[i].add(k)
	}
	for i := range out {
		for j := range out[i].cases {
			k := &out[i].cases[j]
			k.facts.Seconds /= float64(k.runs)
		}
		slices.SortStableFunc(out[i].cases, func(a, b kase) int { return a.txns - b.txns })
	}
	return out
}

// add counts a row in: repetitions differ in their time only.
func (s *series) add(k kase) {
	for i := range s.cases {
		if o := &s.cases[i]; o.name() == k.name() {
			o.facts.Seconds += k.facts.Seconds
			o.runs++
			return
		}
	}
	s.cases = append(s.cases, k)
}

// quick is what a short run does of the data set of scale 10, with fewer
// transactions that were not measured there, for the shape.
func quick(txns ...int) []series {
	var out []series
	for _, s := range all() {
		if s.scale != 10 {
			continue
		}
		var more []kase
		for _, n := range txns {
			for _, cold := range []bool{false, true} {
				more = append(more, kase{scale: s.scale, txns: n, cold: cold, ahead: true, series: s.group()})
			}
		}
		s.cases = append(more, s.cases...)
		out = append(out, s)
	}
	return out
}
