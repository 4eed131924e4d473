package story

import (
	"bytes"
	"crypto/sha256"
	_ "embed"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"html/template"
	"io"
	"regexp"
	"time"

	"tornpage/internal/format"
	"tornpage/internal/htmlreport"
)

// MaxBytes is what a page stays below (T4).
const MaxBytes = 1_000_000

var (
	//go:embed page.html
	pageHTML string
	//go:embed overview.html
	overviewHTML string
	//go:embed page.css
	pageCSS string
	//go:embed page.js
	pageJS string
)

// content is page.html's data.
type content struct {
	*Story
	CSS    template.CSS
	JS     template.JS
	Policy string
	Names  template.HTML
	Strip  template.HTML
	Data   template.JS
}

// HTML writes the page. Where it would be larger than MaxBytes, the raw log and
// porcupine's picture are cut.
func (s *Story) HTML(w io.Writer) error {
	functions := template.FuncMap{
		"shape": shape, "portrait": portrait, "thousands": format.Count[uint64], "plural": format.Plural[int],
		"time":  format.Duration,
		"title": func(role string) string { return versionTitles[role] },
		"chart": chanceChart, "timeline": drawTimeline, "exchange": drawExchange,
		"list": format.List,
		"inc":  func(i int) int { return i + 1 },
	}
	t := template.Must(htmlreport.Template(pageHTML, functions).Parse(overviewHTML))
	own := *s
	for {
		c, err := own.content()
		if err != nil {
			return err
		}
		var b bytes.Buffer
		if err := t.Execute(&b, c); err != nil {
			return err
		}
		if b.Len() < MaxBytes || !own.cut() {
			_, err = w.Write(b.Bytes())
			return err
		}
	}
}

// cut leaves something out; false: there is nothing more that could be.
func (s *Story) cut() bool {
	const fewLines = 200
	cut := ""
	switch {
	case s.Picture != "":
		s.Picture, cut = "", "The linearizability diagram is too large for this report."
	case len(s.Lines) > fewLines:
		n := len(s.Lines)
		s.Lines = s.Lines[n/2:]
		cut = fmt.Sprintf("The event log has %s; the last %s are shown.", format.Plural(n, "line"), format.Count(len(s.Lines)))
	case len(s.Changes) > 0:
		s.Changes, cut = nil, "The machine state is too large for this report."
	default:
		return false
	}
	s.Cut = append(s.Cut[:len(s.Cut):len(s.Cut)], cut)
	return true
}

func (s *Story) content() (*content, error) {
	c := &content{Story: s, CSS: template.CSS(pageCSS), JS: template.JS(pageJS)}
	data := struct {
		Told    []uint64    `json:"told"`
		Places  [][2]uint64 `json:"places"` // events and where they lie
		Changes []Change    `json:"changes"`
		Opening uint64      `json:"opening,omitempty"`
	}{Changes: s.Changes, Opening: s.openingEvent()}
	if len(s.Told) > 0 {
		d := newDiagram(s, 0)
		c.Names, c.Strip = d.names(), d.picture()
		for _, e := range s.Told {
			data.Told = append(data.Told, e.Event)
		}
		for i, e := range d.at {
			data.Places = append(data.Places, [2]uint64{e, uint64(d.x[i])})
		}
	}
	text, err := json.Marshal(data) // with < as \u003c, so that no text ends the script
	if err != nil {
		return nil, err
	}
	c.Data = template.JS(text)
	c.Policy = "default-src 'none'; style-src 'unsafe-inline'; script-src " + hashOf(pageJS)
	if s.Picture != "" {
		for _, m := range scripts.FindAllStringSubmatch(s.Picture, -1) {
			c.Policy += " " + hashOf(m[1])
		}
	}
	return c, nil
}

// scripts are those of a page, which a browser runs if the policy has their hash.
var scripts = regexp.MustCompile(`(?s)<script>(.*?)</script>`)

func hashOf(script string) string {
	sum := sha256.Sum256([]byte(script))
	return "'sha256-" + base64.StdEncoding.EncodeToString(sum[:]) + "'"
}

// briefTime is a time as a diagram has room for.
func briefTime(t time.Duration) string {
	for _, unit := range []time.Duration{time.Second, time.Millisecond, time.Microsecond} {
		if t >= unit {
			return t.Round(unit / 10).String()
		}
	}
	return t.String()
}
