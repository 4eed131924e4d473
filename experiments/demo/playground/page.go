package playground

import (
	"embed"
	"html/template"
	"io"
	"strings"

	"tornpage/experiments/demo"
	"tornpage/experiments/demo/playground/internal/tradeoff"
	"tornpage/experiments/demo/recording"
	"tornpage/experiments/scenario"
	"tornpage/internal/htmlreport"
)

//go:embed web
var web embed.FS

// viewerScripts share one scope, in this order.
var viewerScripts = []string{"common.js", "cluster.js", "wal.js", "charts.js", "figures.js", "page.js", "write.js", "mechanisms.js",
	"undolog.js", "story.js", "inspector.js", "player.js", "lesson.js", "follow.js", "quorum.js", "simulator.js", "faults.js", "menu.js", "tradeoff.js", "app.js"}

// pageData is what the viewer starts from.
type pageData struct {
	Lessons    []*demo.Lesson             `json:"lessons"`
	Recordings []*recording.Recording     `json:"recordings,omitempty"` // lecture pages only
	Scenarios  []string                   `json:"scenarios,omitempty"`  // the playground only
	Incidents  []incident                 `json:"incidents,omitempty"`  // the playground only
	Course     []*stop                    `json:"course,omitempty"`     // the playground only
	Quorums    map[string][]scenario.Fact `json:"quorums,omitempty"`    // the playground only
	Worker     string                     `json:"worker,omitempty"`     // the playground's worker script
	Tradeoff   *tradeoff.Page             `json:"tradeoff,omitempty"`   // the playground only
}

// WriteLecture writes a self-contained HTML file that steps through a lesson.
func WriteLecture(w io.Writer, lesson *demo.Lesson) error {
	data := pageData{Lessons: []*demo.Lesson{lesson}}
	for _, run := range lesson.Runs {
		data.Recordings = append(data.Recordings, run.Recording)
	}
	return writePage(w, data)
}

func writePage(w io.Writer, data pageData) error {
	page, err := template.ParseFS(web, "web/index.html")
	if err != nil {
		return err
	}
	return page.Execute(w, struct {
		Data   pageData
		CSS    template.CSS
		Script template.JS
	}{data, template.CSS(htmlreport.CSS + readAssets("viewer.css")), template.JS(readAssets(viewerScripts...))})
}

func readAssets(names ...string) string {
	var all strings.Builder
	for _, name := range names {
		text, err := web.ReadFile("web/" + name)
		if err != nil {
			panic(err) // the files are embedded
		}
		all.Write(text)
	}
	return all.String()
}
