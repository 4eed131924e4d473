package story

import (
	"fmt"
	"html/template"
	"strings"
)

// portrait draws a version of a page: a row for each sector of 512 bytes, a cell
// for each 64. New, old and other bytes have a colour, a letter and a shape.
func portrait(v Version) template.HTML {
	const cell, left = 11, 18
	var b strings.Builder
	cells := len(v.Cells) / max(len(v.Sectors), 1)
	fmt.Fprintf(&b, `<svg class="portrait" width="%d" height="%d" role="img" aria-label="%s">`,
		left+cells*cell+2, len(v.Sectors)*cell+2, sectorWords(v.Sectors))
	for i, s := range v.Sectors {
		l := looks[s]
		fmt.Fprintf(&b, `<text x="%d" y="%d">%s</text><g class="%s">`, left-5, (i+1)*cell-1, l.letter, l.class)
		for c := range cells {
			x, y := left+c*cell, i*cell+1
			if v.Cells[i*cells+c] == '.' {
				fmt.Fprintf(&b, `<path class="empty" d="M%d %dh9v9h-9z"/>`, x, y)
			} else {
				fmt.Fprintf(&b, `<path class="full" d="M%d %d%s"/>`, x, y, l.shape)
			}
		}
		b.WriteString("</g>")
	}
	b.WriteString("</svg>")
	return template.HTML(b.String())
}

// looks are what the letters of Version.Sectors look like.
var looks = map[rune]struct{ class, letter, shape string }{
	'=': {"same", "", "h10v10h-10z"},
	'n': {"new", "N", "h10v10h-10z"},
	'o': {"old", "O", "h10l-10 10z"},
	'b': {"alien", "?", "m5 0l5 5l-5 5l-5-5z"},
}

// sectorWords says in words what a portrait shows.
func sectorWords(sectors string) string {
	count := func(letter string) int { return strings.Count(sectors, letter) }
	return fmt.Sprintf("%d sectors: %d equal in all versions, %d new, %d old, %d neither", len(sectors), count("="), count("n"), count("o"), count("b"))
}

// VersionTitles are what the roles mean, for people.
var versionTitles = map[string]string{"good": "as written", "old": "older version", "bad": "as found"}
