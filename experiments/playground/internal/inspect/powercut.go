package inspect

import (
	"errors"
	"fmt"
	"slices"
	"sort"
	"time"

	"tornpage/checkers"
	"tornpage/experiments/internal/pagehistory"
	"tornpage/experiments/internal/recording"
	"tornpage/internal/format"
)

// The fates of a write.
const (
	survived = "survived"
	lost     = "lost"
	damaged  = "damaged" // the server does not start, or the row's page stays torn in a run that fails
)

// PowerCut returns the plan step that cuts the writer's power just after a time.
func (w *Write) PowerCut(at time.Duration) string {
	return fmt.Sprintf("at %dns for 60ms power-off %s", at+1, w.writer.Machine)
}

// Aftermath says whether the write survived in a rerun with its PowerCut. The verdict is the first scene,
// whose kind is the write's fate. The others follow the page through recovery.
func (w *Write) Aftermath(rerun *recording.Recording, at time.Duration) ([]Scene, error) {
	isSame := func(a, b recording.WALRecord) bool { return a.LSN == b.LSN && a.Appended == b.Appended }
	n := sort.Search(len(w.run.Records), func(i int) bool { return w.run.Records[i].Appended > at })
	if n > len(rerun.Records) || !slices.EqualFunc(w.run.Records[:n], rerun.Records[:n], isSame) {
		return nil, errors.New("a power cut here would postpone the end of the plan's faults, and so change this write; move the plan's quiet step to a later time")
	}

	// The rerun has a history of its own, in which the same change has the same position.
	after := *w
	after.inspector, after.run = newInspector(rerun.Pages), rerun
	after.record = rerun.Pages.Records(w.page)[slices.Index(w.history.Records(w.page), w.record)]

	cut := at + 1
	recovered := rerun.Opened.Next(cut)
	steps := after.pageSteps(w.writer)
	later := stepsUntil(steps, cut)

	fate, text := after.verdict(cut, recovered)
	verdict := Scene{fate, cut, text, after.pageView(w.writer, steps[later-1])}
	if steps[later-1].Page.File == nil && after.isLogged(cut) {
		verdict.At, verdict.View = min(recovered, rerun.End), View{Title: "The WAL on each node, after recovery", Commit: w.index + 1}
	}

	scenes := []Scene{verdict}
	for _, s := range steps[later:] {
		if s.At <= recovered && s.At < rerun.WorkloadEnd && s.Page.File != nil {
			scenes = append(scenes, Scene{"recovery", s.At, s.Text, after.pageView(w.writer, s)})
		}
	}
	return scenes, nil
}

// isUnsynced reports whether a power cut met an unsynced write of the row's page, and did not tear it.
func (w *Write) isUnsynced(cut time.Duration) bool {
	return slices.ContainsFunc(w.history.Copy(w.writer.Machine, w.page).Events, func(e pagehistory.Event) bool {
		return e.At == cut && (e.Kind == pagehistory.Reverted || e.Kind == pagehistory.Survived)
	})
}

// isLogged reports whether the commit record was appended before a power cut. If not, another one takes its place in the recording.
func (w *Write) isLogged(cut time.Duration) bool { return w.commit.Appended < cut }

// verdict returns the write's fate, and the reasons for it.
func (w *Write) verdict(cut, recovered time.Duration) (fate, text string) {
	var tears []*pagehistory.Tear // that mattered: a failover can leave a torn page unread
	for _, t := range w.history.Tears {
		if t.IsPage && slices.Contains(w.pages, t.Page) && t.Machine == w.writer.Machine && t.At == cut && t.Fate >= pagehistory.ReadBack {
			tears = append(tears, t)
		}
	}
	isReplaced := !slices.ContainsFunc(tears, func(t *pagehistory.Tear) bool { return t.Fate < pagehistory.BeforeRedo })
	worst := w.run.Verdicts[0]
	fails := worst.Result != checkers.Holds.String()

	fate, text = w.commitFate(cut, recovered)
	switch {
	case !isReplaced && fails && fate == survived:
		fate, text = damaged, "The commit record is safe, but the cut tore the row's page, and no intact copy replaced it."
	case !isReplaced:
		text += " The cut tore the row's page, and no intact copy replaced it."
	case tears != nil:
		text += " The cut tore the row's page, but " + repairs[tears[0].Fate] + tears[0].Source + "."
	case w.isUnsynced(cut):
		text += " The page's write was not synced, but this cut happened to keep or lose it as a whole."
	}

	if fails {
		return fate, fmt.Sprintf("%s The run fails the check “%s”.", text, worst.Check)
	}
	return fate, text + " All checks hold."
}

// commitFate says whether the recovered WAL has the commit record, and why.
func (w *Write) commitFate(cut, recovered time.Duration) (fate, text string) {
	if recovered >= w.run.WorkloadEnd {
		return damaged, fmt.Sprintf("%s does not start again, so nobody can read the row.", w.writer.Name)
	}
	if !w.isLogged(cut) {
		return lost, fmt.Sprintf("The transaction had no commit record yet, so it never happened. %s had been promised nothing.", w.client)
	}

	// A plan's own faults may discard the record in a later recovery.
	commit := w.run.Records[w.index]
	isAcknowledged := commit.Acknowledged != 0
	if commit.Discarded != recording.Never {
		text = "The WAL that recovery finds ends before the commit record."
		if next := w.run.Nodes[w.run.Opened.At(commit.Discarded)].Name; next != w.writer.Name {
			text = fmt.Sprintf("%s takes over at %s, and its WAL ends before the commit record.", next, formatTime(commit.Discarded))
		}
		if isAcknowledged {
			return lost, fmt.Sprintf("%s %s had been told that it had committed: an acknowledged write is lost.", text, w.client)
		}
		return lost, fmt.Sprintf("%s %s had no answer yet, so no promise is broken.", text, w.client)
	}

	var holders []string
	copies, _ := w.copies()
	for _, c := range copies {
		if c.Synced < recovered && (c.Synced < cut || c.node.Name != w.writer.Name) {
			holders = append(holders, c.node.Name)
		}
	}
	text = "Recovery finds the commit record, although its flush had not returned."
	if holders != nil {
		text = fmt.Sprintf("Recovery finds the commit record, which %s had synced.", format.List(slices.Sorted(slices.Values(holders))))
	}
	if !isAcknowledged {
		text += fmt.Sprintf(" %s never got an answer, and cannot know that.", w.client)
	}
	return survived, text
}
