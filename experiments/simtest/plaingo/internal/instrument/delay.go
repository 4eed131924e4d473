package instrument

import (
	"fmt"
	"go/token"
	"hash/crc32"
	"path/filepath"
	"regexp"
)

// DelayPackage is the import path of what the points of DelaySource call. Its source is in overlay/_std/delay.
const DelayPackage = "testing/simdelay"

// DelaySource returns a file with delay points, or nil if it has no place for one. Their places begin with the prefix.
// The points inside expressions are generic functions, so a file for Go before 1.18 gets none of those.
func DelaySource(prefix, name string, source []byte, hasGenerics bool) ([]byte, error) {
	sites := fmt.Sprintf("_tornpageSites%08x", crc32.ChecksumIEEE([]byte(filepath.Base(name))))
	points := &delayPoints{prefix: prefix, array: sites, taken: map[string]bool{}}
	return edit(name, source, editor{imported: DelayPackage, points: points, inEmptyLoops: true, inExpressions: hasGenerics})
}

// delayPoints gives each point of a file its own element of an array, so that no two share their state.
type delayPoints struct {
	prefix string
	array  string
	count  int
	taken  map[string]bool // places
}

// notInPlans matches the characters that a word of a plan cannot safely have.
var notInPlans = regexp.MustCompile(`[^\w./:-]`)

// arguments returns the state and the place of a point, such as "raft/node.go:42". Only
// the further points of a line have a column. A place does not depend on the folder, so a plan replays in any checkout.
func (p *delayPoints) arguments(at token.Position) string {
	place := fmt.Sprintf("%s%s:%d", p.prefix, filepath.Base(at.Filename), at.Line)
	if p.taken[place] {
		place += fmt.Sprint(":", at.Column)
	}
	p.taken[place] = true

	p.count++
	return fmt.Sprintf("&%s[%d], %q", p.array, p.count-1, notInPlans.ReplaceAllString(place, "_"))
}

func (p *delayPoints) declarations() string {
	return fmt.Sprintf("\nvar %s [%d]%s.Site\n", p.array, p.count, alias)
}
