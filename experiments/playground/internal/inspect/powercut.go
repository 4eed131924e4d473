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
	doubtful = "doubtful" // its commit survived, but a check fails
	damaged  = "damaged"  // the server does not start, or the row's page stays torn in a run that fails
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

// isLogged reports whether the commit record was appended before a power cut. If not, another one takes its place in the recording.
func (w *Write) isLogged(cut time.Duration) bool { return w.commit.Appended < cut }

// verdict returns the write's fate, and the reasons for it.
func (w *Write) verdict(cut, recovered time.Duration) (fate, text string) {
	fate, text = w.commitFate(cut, recovered)
	tear, isRepaired := w.describeTear(cut)

	var failed []string
	for _, v := range w.run.Verdicts {
		if v.Result != checkers.Holds.String() {
			failed = append(failed, "“"+v.Check+"”")
		}
	}
	switch {
	case failed == nil && fate == lost && w.isLogged(cut) && w.run.Records[w.index].Acknowledged != 0:
		return fate, text + tear + " The checks hold only because the plan's settings allow such a loss."
	case failed == nil:
		return fate, text + tear + " All checks hold."
	case fate == damaged || !isRepaired:
		return damaged, fmt.Sprintf("%s%s The run fails %s.", text, tear, format.List(failed))
	case fate == survived: // a commit in the WAL does not help if the row's page is wrong
		fate = doubtful
	}
	return fate, fmt.Sprintf("%s%s The run fails %s, through this cut, another fault or its final power cut.", text, tear, format.List(failed))
}

// describeTear says what a power cut did to the pages of the write, and whether every torn one was replaced.
func (w *Write) describeTear(cut time.Duration) (text string, isRepaired bool) {
	for _, t := range w.history.Tears {
		// A failover can leave a torn page unread.
		if !t.IsPage || !slices.Contains(w.pages, t.Page) || t.Machine != w.writer.Machine || t.At != cut || t.Fate < pagehistory.ReadBack {
			continue
		}

		subject := " The cut tore the row's page"
		if t.Page != w.page {
			subject = " The cut tore the page of another of its rows"
		}
		if t.Fate < pagehistory.BeforeRedo {
			return subject + ", and no intact copy replaced it.", false
		}
		if text == "" || t.Page == w.page {
			text = subject + ", but " + repairs[t.Fate] + t.Source + "."
		}
	}

	isUnsynced := slices.ContainsFunc(w.history.Copy(w.writer.Machine, w.page).Events, func(e pagehistory.Event) bool {
		return e.At == cut && (e.Kind == pagehistory.Reverted || e.Kind == pagehistory.Survived)
	})
	if text == "" && isUnsynced {
		text = " The page had an unsynced write, but this cut happened to keep or lose it as a whole."
	}
	return text, true
}

// commitFate says whether the first recovery after a cut has the commit record, and why.
func (w *Write) commitFate(cut, recovered time.Duration) (fate, text string) {
	if recovered >= w.run.WorkloadEnd {
		return damaged, fmt.Sprintf("%s does not start again, so nobody can read the row.", w.writer.Name)
	}
	if !w.isLogged(cut) {
		return lost, fmt.Sprintf("The transaction had no commit record yet, so it never happened. %s had been promised nothing.", w.client)
	}

	subject := "Recovery"
	if next := w.run.Nodes[w.run.Opened.At(recovered)].Name; next != w.writer.Name {
		subject = next + " takes over, and"
	}
	commit := w.run.Records[w.index]
	if commit.Discarded <= recovered {
		text = subject + " finds that the WAL ends before the commit record. " + w.client
		if commit.Acknowledged == 0 {
			return lost, text + " had no answer yet, so no promise is broken."
		}
		return lost, text + " has been told that it committed, so an acknowledged write is lost."
	}

	text = fmt.Sprintf("%s finds the commit record%s.", subject, w.describeCopies(cut, recovered))
	if commit.Acknowledged == 0 {
		text += fmt.Sprintf(" %s never got an answer, and cannot know that.", w.client)
	}
	if commit.Discarded != recording.Never {
		text += fmt.Sprintf(" But a later recovery, at %s, loses it.", formatTime(commit.Discarded))
	}
	return survived, text
}

// describeCopies says which nodes had the commit record at a power cut, and which got it before the recovery.
func (w *Write) describeCopies(cut, recovered time.Duration) string {
	var early, late []string
	copies, _ := w.copies()
	for _, c := range copies {
		if c.Synced < cut {
			early = append(early, c.node.Name)
		} else if c.Synced < recovered && c.node.Name != w.writer.Name {
			late = append(late, c.node.Name)
		}
	}

	text := ", although no flush of it had returned"
	if early != nil {
		text = fmt.Sprintf(", which %s had synced", format.List(early))
	}
	if late != nil {
		text += fmt.Sprintf(". %s got it only after the cut", format.List(late))
	}
	return text
}
