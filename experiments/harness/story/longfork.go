package story

import (
	"fmt"
	"html"
	"html/template"
	"slices"
	"strings"

	"tornpage/checkers"
	"tornpage/internal/format"
)

// Fork is a long fork: a replica and the writer showed two commits in opposite orders.
type Fork struct {
	Writes [2]string `json:"writes"` // in the order of their commit LSNs
	Reads  [2]string `json:"reads"`  // on the replica, which shows only the first write, and on the writer
	Hosts  [2]string `json:"hosts"`  // of the reads
}

// longFork returns the long fork that the verdict reports, or nil.
func (w *watch) longFork() *Fork {
	ops := w.first.OpsOf(w.verdict)
	if w.verdict.Evidence.Anomaly != checkers.LongFork || len(ops) != 4 {
		return nil
	}
	writerRead, replicaRead, first, second := ops[0], ops[1], ops[2], ops[3]

	// Each write is told by a key at which the two reads differ.
	var fork Fork
	var keys [2]int64
	for i, write := range []*checkers.Op{first, second} {
		n := slices.IndexFunc(write.Keys, func(key int64) bool {
			onReplica, isRead := observed(replicaRead, key)
			onWriter, isAlsoRead := observed(writerRead, key)
			return isRead && isAlsoRead && onReplica != onWriter
		})
		keys[i] = write.Keys[n]
		fork.Writes[i] = fmt.Sprintf("%s writes %s to key %d\ncommit LSN %v", format.Capitalize(whoAsks(write)), value(write.Values[n]), keys[i], write.Token)
	}

	for i, read := range []*checkers.Op{replicaRead, writerRead} {
		atFirst, _ := observed(read, keys[0])
		atSecond, _ := observed(read, keys[1])
		fork.Hosts[i] = read.Host
		fork.Reads[i] = fmt.Sprintf("%s reads at %s\nkey %d: %s, key %d: %s",
			format.Capitalize(whoAsks(read)), format.Duration(read.End), keys[0], value(atFirst), keys[1], value(atSecond))
	}
	return &fork
}

// explain fills in a verdict's headline, and what was expected and found.
func (f *Fork) explain(v *Verdict) {
	line := strings.NewReplacer("\n", ", ", "Client", "client").Replace
	v.What = fmt.Sprintf("Long fork: the replica %s and the writer %s show two commits in opposite orders.", f.Hosts[0], f.Hosts[1])
	v.Want = fmt.Sprintf("one order of two commits: %s; %s", line(f.Writes[0]), line(f.Writes[1]))
	v.Got = fmt.Sprintf("only the first on %s (%s), and only the second on %s (%s)", f.Hosts[0], line(f.Reads[0]), f.Hosts[1], line(f.Reads[1]))
}

// Drawing returns the picture of the fork. It has the writes on the left and the reads on the right,
// and a line from each write to each read that says whether the read sees it.
func (f *Fork) Drawing() template.HTML {
	const boxWidth, boxHeight, readsAt, rowHeight = 230, 70, 430, 120
	var b strings.Builder
	middle := func(row int) int { return row*rowHeight + boxHeight/2 + 2 }
	box := func(x, row int, title, text string) {
		fmt.Fprintf(&b, `<rect x="%d" y="%d" width="%d" height="%d" rx="6"/>`, x, middle(row)-boxHeight/2, boxWidth, boxHeight)
		for i, line := range strings.Split(title+"\n"+text, "\n") {
			fmt.Fprintf(&b, `<text class="line-%d" x="%d" y="%d">%s</text>`, i, x+12, middle(row)-15+20*i, html.EscapeString(line))
		}
	}

	fmt.Fprintf(&b, `<svg class="fork" viewBox="0 0 %d %d" role="img" aria-label="Each read sees one of two writes, and misses the other">`,
		readsAt+boxWidth+2, middle(1)+boxHeight/2+2)
	for row, order := range []string{"First", "Second"} {
		left, y, otherY := boxWidth+2, middle(row), middle(1-row)
		fmt.Fprintf(&b, `<path class="sees" d="M%d %dH%d"/><text class="label" x="%d" y="%d">seen by</text>`, left, y, readsAt, (left+readsAt)/2, y-8+26*row)
		fmt.Fprintf(&b, `<path class="misses" d="M%d %dL%d %d"/>`, left, y, readsAt, otherY)

		box(2, row, order+" commit in the WAL", f.Writes[row])
		box(readsAt, row, []string{"On the replica ", "On the writer "}[row]+f.Hosts[row], f.Reads[row])
	}
	fmt.Fprintf(&b, `<text class="label" x="%d" y="%d">missed by</text></svg>`, readsAt-46, (middle(0)+middle(1))/2+4)
	return template.HTML(b.String())
}
