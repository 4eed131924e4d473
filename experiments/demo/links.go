package demo

import (
	"fmt"
	"strings"
	"time"

	"tornpage/experiments/demo/recording"
)

// LinksView shows consecutive WAL records on one storage node, each with its back link.
type LinksView struct {
	Records []LinkedRecord `json:"records"` // the oldest first
}

// LinkedRecord is a WAL record, or several consecutive ones that are drawn as one.
type LinkedRecord struct {
	LSN      string `json:"lsn"`      // of the last of them
	Previous string `json:"previous"` // the LSN in the back link of the first of them
	Count    int    `json:"count"`
	Stored   bool   `json:"stored"`
	Fetched  bool   `json:"fetched"` // from a peer
}

// linksView draws a node's log at a time, around the records from first to first+missing
// that it lacked. The volume has one protection group, so each record links to the one before.
func linksView(r *recording.Recording, node string, at time.Duration, first, missing int) *View {
	const context = 2
	stored, end := r.Stored(node, at), first+missing
	v := &LinksView{}
	add := func(from, to int) {
		inGap := first <= from && from < end
		v.Records = append(v.Records, LinkedRecord{
			LSN: r.Records[to-1].LSN, Previous: r.Records[from-1].LSN, Count: to - from,
			Stored: stored[from], Fetched: inGap && stored[from],
		})
	}
	for i := max(1, first-context); i < first; i++ {
		add(i, i+1)
	}
	if missing > 1 {
		add(first, end-1)
	}
	for i := end - 1; i < min(end+context, len(stored)) && (i < end || stored[i]); i++ {
		add(i, i+1)
	}
	return &View{Title: "The log of " + node + ", with each record's back link", Links: v}
}

// sketch draws the records next to the gap on one line of a terminal.
func (v *LinksView) sketch() string {
	var boxes []string
	for _, record := range v.Records[max(0, len(v.Records)-5):] {
		label := record.LSN
		if record.Count > 1 {
			label = fmt.Sprintf("%d records", record.Count)
		}
		if record.Stored {
			boxes = append(boxes, "["+label+"]")
		} else {
			boxes = append(boxes, "?"+label+"?")
		}
	}
	return strings.Join(boxes, " <- ")
}
