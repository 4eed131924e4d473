package calibrate

import (
	"fmt"
	"slices"
	"strings"

	"github.com/jedib0t/go-pretty/v6/text"

	"tornpage/experiments/study"
)

// lineWidth is the width of prose, in the file and on the terminal.
const lineWidth = 76

func (p *profile) headline() string {
	return fmt.Sprintf("PostgreSQL %d, watched for %.0f s by tornpage calibrate", p.Version, p.Seconds)
}

// figureLines returns a line for each figure.
func (p *profile) figureLines() (lines []string) {
	for _, f := range p.Figures {
		lines = append(lines, fmt.Sprintf("%-22s %9s %-10s %s", f.Name, study.FormatNumber(f.Value), f.Unit, f.Origin))
	}
	return lines
}

// wrap breaks a paragraph into lines.
func wrap(paragraph string) []string {
	lines := strings.Split(text.WrapSoft(paragraph, lineWidth), "\n")
	for i := range lines {
		lines[i] = strings.TrimSpace(lines[i])
	}
	return lines
}

// section orders the file: PostgreSQL's parameters, the clients and the hardware, the workload, and the figures to compare with.
func section(s setting) int {
	switch {
	case slices.Contains(parameters, s.Name):
		return 0
	case strings.HasPrefix(s.Name, "observed."):
		return 2
	case strings.HasPrefix(s.Name, study.BaselinePrefix):
		return 3
	}
	return 1
}

// file returns the profile in the syntax of postgresql.conf.
func (p *profile) file() string {
	var b strings.Builder
	comment := func(lines ...string) {
		for _, line := range lines {
			fmt.Fprintf(&b, "# %s\n", line)
		}
	}
	comment(p.headline() + ".")
	comment("Use it with: tornpage study local/observed --config THIS-FILE")
	previous := -1
	for _, s := range slices.SortedStableFunc(slices.Values(p.Settings), func(a, b setting) int { return section(a) - section(b) }) {
		if section(s) != previous {
			b.WriteString("\n")
			previous = section(s)
		}
		note := string(s.Origin)
		if s.Meaning != "" {
			note += ": " + s.Meaning
		}
		// The values are numbers with units and names of options, so none needs escaping.
		fmt.Fprintf(&b, "%-36s # %s\n", fmt.Sprintf("%s = '%s'", s.Name, s.Value), note)
	}
	b.WriteString("\n")
	comment("The server's load.")
	comment(p.figureLines()...)
	for _, gap := range p.Gaps {
		b.WriteString("\n")
		comment(wrap(gap)...)
	}
	return b.String()
}
