// Package style is the look that all pages of this project share: type, colours
// by day and by night, tables and folded parts.
//
// The colours of series are those of Okabe and Ito (jfly.uni-koeln.de/color,
// 2008), made darker by day and lighter by night where their contrast with the
// ground is below 3 to 1 (WCAG 2.1, 1.4.11).
package style

import _ "embed"

// CSS is the style sheet. It loads nothing.
//
//go:embed page.css
var CSS string
