package pgbench

import (
	"fmt"
	"strconv"
	"strings"

	"tornpage/experiments/workload/pgrand"
)

// Script is what the transactions of a run do.
type Script struct {
	Name    string
	builtIn bool
	small   bool    // without tellers and branches (simple-update)
	zipf    float64 // exponent of the accounts' distribution; 0: uniform
	permute bool    // hot accounts do not lie together
}

// scatter is the seed of permute in the measurements.
const scatter = 42

// ParseScript gives the script of a name: "tpcb", "simple" (pgbench -N),
// "zipf-S" or "zipfperm-S": tpcb with accounts by a zipfian distribution of
// exponent S, whose most frequent ones are neighbours, or scattered.
func ParseScript(name string) (s Script, err error) {
	s.Name = name
	kind, exponent, drawn := strings.Cut(name, "-")
	switch {
	case name == "tpcb" || name == "simple":
		s.builtIn, s.small = true, name == "simple"
		return s, nil
	case drawn && (kind == "zipf" || kind == "zipfperm"):
		s.permute = kind == "zipfperm"
		// pgbench's bounds.
		if s.zipf, err = strconv.ParseFloat(exponent, 64); err == nil && s.zipf >= 1.001 && s.zipf <= 1000 {
			return s, nil
		}
	}
	return s, fmt.Errorf("no pgbench script %q: there are tpcb, simple, zipf-S and zipfperm-S with S from 1.001 to 1000", name)
}

// draw is a transaction's numbers (rule B2).
type draw struct{ aid, bid, tid, delta int64 }

func (s *Script) draw(r *pgrand.Source, scale int64) (d draw) {
	accounts := scale * AccountsPerBranch
	switch {
	case s.zipf == 0:
		d.aid = r.Between(1, accounts)
	case s.permute:
		d.aid = pgrand.Permute(r.Zipfian(accounts, s.zipf)-1, accounts, scatter) + 1
	default:
		d.aid = r.Zipfian(accounts, s.zipf)
	}
	d.bid = r.Between(1, scale)
	d.tid = r.Between(1, scale*tellersPerBranch)
	d.delta = r.Between(-5000, 5000)
	return d
}
