package guarantees

import (
	_ "embed"
	"html/template"
	"io"
	"net/url"
	"path/filepath"

	"tornpage/checkers"
	"tornpage/internal/htmlreport"
)

//go:embed table.html
var tableTemplate string

// htmlTable is the data of the template.
type htmlTable struct {
	*table
	Verdict, Reason string
	Passed          bool
}

// writeHTML writes the table as a file of the directory dir, from which its links lead to the reports.
func (t *table) writeHTML(w io.Writer, dir string) error {
	link := func(file string) (string, error) { return relativeURL(dir, file) }
	page := htmlreport.Template(tableTemplate, template.FuncMap{"link": link})

	data := htmlTable{table: t, Passed: t.Result == checkers.Holds}
	data.Verdict, data.Reason = t.Headline()
	return page.Execute(w, data)
}

// relativeURL returns the link from a directory to a file.
func relativeURL(dir, file string) (string, error) {
	from, err := filepath.Abs(dir)
	if err != nil {
		return "", err
	}
	to, err := filepath.Abs(file)
	if err != nil {
		return "", err
	}

	path, err := filepath.Rel(from, to)
	return (&url.URL{Path: filepath.ToSlash(path)}).String(), err
}
