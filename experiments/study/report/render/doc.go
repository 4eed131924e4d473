// Package render makes one page of HTML from the reports of studies, with a
// picture for each chart.
//
// This package is not supported API and may change in any release.
//
// # Model
//
// A report.Page is a verdict, a summary and Parts; a Part is a study, what it found and
// the command that finds it again. Charts are drawn by gonum.org/v1/plot as
// SVG and set into the page. The drawing has no colours of its own, only roles
// (ink, grid, first series, ...): the page's style sheet says what they look
// like by day and by night. Titles and legends are HTML, so that they stay
// readable where a picture is scaled down.
//
// # Promises
//
//	R1  The page is one file that loads nothing: no script, font, picture or style
//	    sheet from anywhere. It says so itself (Content-Security-Policy).
//	R2  Equal Pages give equal bytes.
//	R3  It stays below MaxBytes: long tables are cut, and say how many rows there
//	    were and where all of them are. Charts and notes are never cut.
//	R4  Every text of a study is escaped. Every picture is well-formed XML, with a
//	    title and a description that say in words what is drawn.
//	R5  Series differ by marker and by dashes, not by colour alone. The colours are
//	    those of Okabe and Ito (jfly.uni-koeln.de/color, 2008), made darker by
//	    day and lighter by night where their contrast with the ground is below 3
//	    to 1 (WCAG 2.1, 1.4.11).
//	    The areas of a stack lie in the order of the legend, from below, and have
//	    a line between them.
//	R6  What a chart cannot show (no number, or none above 0 on an axis of
//	    logarithms) is counted below it.
//
// # Not promised
//
//   - Texts of equal width everywhere: fonts are the reader's.
//   - Each point of a crowd: points at the same place (a quarter of a typographic
//     point) are drawn once.
//
// Reading route: page.go with page.html, chart.go, axis.go,
// series.go, stack.go, svg.go, scatter.go.
package render
