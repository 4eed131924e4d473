package playground

import (
	"io/fs"
	"os"
	"slices"

	"tornpage/faults"
)

// incident is a plan of docs/incidents.md that the menu offers. web/menu.js reads its lesson and its fix from the comments.
type incident struct {
	Title string `json:"title"` // the plan's first comment
	Plan  string `json:"plan"`
}

// readIncidents returns the plans in a checkout's docs/incidents, except benchmarks, which keep no history to show.
func readIncidents(checkout string) ([]incident, error) {
	root := os.DirFS(checkout)
	names, _ := fs.Glob(root, "docs/incidents/*.plan") // it fails only for an invalid pattern

	var incidents []incident
	for _, name := range names {
		text, err := fs.ReadFile(root, name)
		if err != nil {
			return nil, err
		}
		plan, err := faults.Parse(name, string(text))
		if err != nil {
			return nil, err
		}

		isBenchmark := slices.Contains(plan.Params, faults.KV{Key: "measure", Value: "on"})
		if !isBenchmark && len(plan.Comment) >= 2 {
			incidents = append(incidents, incident{Title: plan.Comment[0], Plan: string(text)})
		}
	}
	return incidents, nil
}
