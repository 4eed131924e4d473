// Package story implements tornpage/experiments/story, which documents it, for any run.Scenario.
//
// Reading route: story.go (the data), watch.go (how it is gathered) with acts.go,
// traffic.go, pagewatch.go and rawlog.go; events.go (what is told) with
// tellings.go, harm.go and merge.go; verdicts.go, stall.go, cause.go and words.go (in which words); lanes.go,
// state.go, pages.go, records.go; text.go; html.go with page.html, page.css and page.js,
// diagram.go, reach.go, portrait.go. The part that every run has: overview.go with uptime.go and operations.go;
// timeline.go, timeline_operations.go and overview.html.
package story
