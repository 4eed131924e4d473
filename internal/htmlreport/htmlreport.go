// Package htmlreport is the frame and the style sheet that all HTML reports share: type,
// colours by day and by night, tables and folded parts.
//
// The colours of series are those of Okabe and Ito (jfly.uni-koeln.de/color,
// 2008), made darker by day and lighter by night where their contrast with the
// ground is below 3 to 1 (WCAG 2.1, 1.4.11).
package htmlreport

import (
	_ "embed"
	"html/template"
	"strings"
)

// CSS is the style sheet. It loads nothing.
//
//go:embed style.css
var CSS string

//go:embed frame.html
var frame string

// Template returns the template of a whole report, with body inside its body element.
// It panics if body does not parse.
//
// body must define the template "title". It may define "style", which follows the shared
// style sheet, and "policy", which replaces a Content-Security-Policy that allows only styles.
func Template(body string, funcs template.FuncMap) *template.Template {
	report := template.New("frame").Funcs(funcs)
	report.Funcs(template.FuncMap{"sharedCSS": func() template.CSS { return template.CSS(CSS) }})

	// The frame comes first, so that the body's definitions replace its defaults.
	template.Must(report.Parse(frame))
	template.Must(report.New("body").Parse(strings.TrimSpace(body)))
	return report
}
