package inspect

import (
	"errors"
	"fmt"
	"slices"
	"sort"
	"strings"
	"time"

	"tornpage/checkers"
	"tornpage/experiments/demo/recording"
	"tornpage/experiments/harness/pagehistory"
	"tornpage/experiments/scenario"
	"tornpage/internal/format"
)

// The fates of a write.
const (
	survived = "survived"
	lost     = "lost"
	doubtful = "doubtful" // its commit survived, but a check fails, perhaps through this cut
	damaged  = "damaged"  // the server does not start, or a page that this cut tore is unusable, or stays torn in a run that fails
)

var outcomes = map[string]string{survived: "the write survived", lost: "the write is gone", doubtful: "a check fails", damaged: "the database is damaged"}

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
	after.inspector, after.run, after.writer = newInspector(rerun.Pages), rerun, rerun.Node(w.writer.Name)
	after.record = rerun.Pages.Records(w.page)[slices.Index(w.history.Records(w.page), w.record)]

	cut := at + 1
	recovered := rerun.Opened.Next(cut)

	fate, text := after.commitFate(cut, recovered)
	after.isCut, after.isLost = true, fate == lost
	tear, damage := after.describeTear(cut)
	fate, checks := after.judgeChecks(fate, cut, damage)
	scenes := []Scene{after.scene(fate, cut, text+tear, outcomes[fate])}
	scenes[0].Note = after.describeLosses(cut, recovered) + checks
	if recovered < rerun.WorkloadEnd {
		scenes[0].View.Write.Recovers = rerun.Nodes[rerun.Opened.At(recovered)].Name
	}

	// Redo also replays a write without a commit record, and a deposed writer replays one that it must then discard. No reader sees either.
	isFailover := recovered != recording.Never && rerun.Opened.At(recovered) != rerun.Opened.At(at)
	if after.isLost || !after.isLogged(cut) || isFailover {
		return scenes, nil
	}

	steps := after.pageSteps(after.writer)
	for _, s := range steps[stepsUntil(steps, at):] {
		kind := "recovery"
		if s.last.Kind == pagehistory.Torn {
			kind = "torn"
		} else if s.last.Kind == pagehistory.Replayed && s.last.Record.Image {
			kind, s.Text = "restored", "Redo copies the page image from the WAL into the buffer pool, whatever the data file holds."
		} else if s.last.Kind == pagehistory.Rejected && damage == pagehistory.NotRepaired && w.zeroesDamagedPages() {
			s.Text += " The server uses a page of zeros instead, and redo skips its changes. The data file keeps the torn bytes."
		}
		if s.At <= recovered && s.At < rerun.WorkloadEnd && s.Page.File != nil && s.last.Kind != pagehistory.Stopped {
			scenes = append(scenes, Scene{Kind: kind, At: s.At, Text: s.Text, View: after.view(s.At, s.Page)})
		}
	}
	if fate == survived {
		scenes = append(scenes, after.scene("recovered", recovered, w.writer.Name+" has finished its recovery, which kept the write.", outcomes[fate]))
	}
	return scenes, nil
}

// isLogged reports whether the commit record was appended before a power cut. If not, another one takes its place in the recording.
func (w *Write) isLogged(cut time.Duration) bool { return w.commit.Appended < cut }

// zeroesDamagedPages reports whether the plan has the equivalent of PostgreSQL's zero_damaged_pages.
func (w *Write) zeroesDamagedPages() bool {
	return scenario.NewValues(w.run.Result.Plan, nil).Config("zero-damaged", "").Bool(false)
}

// describeLosses says whether a power cut, or else another crash of the run, lost acknowledged commits of any client.
func (w *Write) describeLosses(cut, recovered time.Duration) string {
	count := 0
	for _, r := range w.run.Records {
		if r.Commit && r.Acknowledged != 0 && cut <= r.Discarded && r.Discarded <= recovered && recovered != recording.Never {
			count++
		}
	}

	if count > 0 {
		return fmt.Sprintf("This cut lost %s. ", format.Plural(count, "acknowledged commit"))
	} else if w.run.HasLostCommits {
		return "This run loses acknowledged commits at another moment. "
	}
	return ""
}

// judgeChecks says what the run's checks found, and corrects the write's fate if a failure may be due to the cut.
// damage is the result of describeTear.
func (w *Write) judgeChecks(fate string, cut time.Duration, damage pagehistory.Fate) (_, text string) {
	checks := map[string][]string{}
	for _, v := range w.run.Verdicts {
		checks[v.Result] = append(checks[v.Result], "“"+v.Check+"”")
	}
	failed := checks[checkers.Broken.String()]
	if failed != nil {
		text = fmt.Sprintf("Failed checks: %s. ", format.List(failed))
	}
	if undecided := checks[checkers.Undecided.String()]; undecided != nil {
		text += fmt.Sprintf("Undecided checks: %s. ", format.List(undecided))
	}

	// Every run ends with a power cut of its own, which can tear a page too.
	isTornAtEnd := slices.ContainsFunc(w.history.Tears, func(t *pagehistory.Tear) bool { return t.At >= w.run.WorkloadEnd && w.staysTorn(t) })
	switch {
	case failed == nil && damage == pagehistory.NotRepaired:
		return damaged, text + "No check noticed the damage."
	case text == "" && w.run.HasLostCommits:
		return fate, "The checks hold only because the plan's settings allow such a loss."
	case text == "" && damage == undamaged && w.run.KeptAllCommits:
		return fate, "No acknowledged commit was lost. All checks hold: the simulator found no broken promise or damage."
	case text == "" && damage == undamaged:
		return fate, "All checks hold: the simulator found no broken promise or damage."
	case failed == nil:
		return fate, text + "No check failed."
	case fate == damaged || damage != undamaged:
		return damaged, text
	case isTornAtEnd && len(w.run.Faults) == 1:
		return fate, "Your cut left no damage. A second cut, which ends every run, later tears a page beyond repair. " + text
	case fate == survived: // a commit in the WAL does not help if the row's page is wrong
		fate = doubtful
	}
	return fate, strings.TrimSpace(text)
}

// undamaged stands for the fate of torn pages if none of them stays torn.
const undamaged = pagehistory.NotRead

// staysTorn reports whether a server read a torn page, and had no intact copy to replace it with. A page of parts tolerates a tear.
func (w *Write) staysTorn(t *pagehistory.Tear) bool {
	return t.IsPage && !t.Page.Rel.HasParts() && pagehistory.ReadBack <= t.Fate && t.Fate < pagehistory.BeforeRedo
}

// describeTear says what a power cut did to the writer's pages. damage is the fate of a page that stays torn, or undamaged.
func (w *Write) describeTear(cut time.Duration) (text string, damage pagehistory.Fate) {
	for _, t := range w.history.Tears {
		// A failover can leave a torn page unread.
		fate := t.Fate
		isRelevant := !t.Page.Rel.HasParts() && fate >= pagehistory.BeforeRedo || w.staysTorn(t)
		if !t.IsPage || !isRelevant || t.Machine != w.writer.Machine || t.At != cut {
			continue
		}

		subject := " The cut tore the row's page"
		if t.Page != w.page {
			subject = " The cut tore another page"
		}
		if w.staysTorn(t) && fate == pagehistory.NotRepaired && w.zeroesDamagedPages() {
			return subject + ". With zero-damaged=on, the server took it for a page of zeros, so its rows are lost.", fate
		} else if w.staysTorn(t) {
			return subject + ", and no intact copy replaced it.", fate
		}
		if text == "" || t.Page == w.page {
			text = subject + ", but " + repairs[fate] + t.Source + "."
		}
	}

	isUnsynced := slices.ContainsFunc(w.history.Copy(w.writer.Machine, w.page).Events, func(e pagehistory.Event) bool {
		return e.At == cut && (e.Kind == pagehistory.Reverted || e.Kind == pagehistory.Survived)
	})
	if text == "" && isUnsynced {
		text = " The page had an unsynced write, but this cut happened to keep or lose it as a whole."
	}
	return text, undamaged
}

// commitFate says whether the first recovery after a cut has the commit record, and why.
func (w *Write) commitFate(cut, recovered time.Duration) (fate, text string) {
	if recovered >= w.run.WorkloadEnd {
		return damaged, fmt.Sprintf("%s does not start again.", w.writer.Name)
	}
	if !w.isLogged(cut) {
		return lost, fmt.Sprintf("The transaction had no commit record yet, so no reader will ever see its change. %s had been promised nothing.", w.client)
	}

	subject := w.writer.Name + " restarts, and"
	if next := w.run.Nodes[w.run.Opened.At(recovered)]; next != w.writer && len(next.Log) > 0 {
		subject = fmt.Sprintf("The %s standby %s takes over, and", map[bool]string{true: "synchronous", false: "asynchronous"}[w.commit.Required > 1], next.Name)
	} else if next != w.writer {
		subject = next.Name + " takes over, and"
	}
	commit := w.run.Records[w.index]
	if commit.Discarded <= recovered {
		text = subject + " finds that its WAL ends before the commit record. " + w.describeLostCopies(cut) + w.client
		if commit.Acknowledged == 0 {
			return lost, text + " had no answer yet, so no promise is broken."
		} else if commit.Acknowledged >= cut {
			return lost, text + "'s answer was already on its way and still arrives, so an acknowledged write is lost."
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

// describeLostCopies names the nodes whose disks had confirmed a sync of the commit record before a power cut.
func (w *Write) describeLostCopies(cut time.Duration) string {
	var names []string
	for _, c := range w.syncedCopies(cut - 1) {
		names = append(names, c.node.Name)
	}

	if names == nil {
		return ""
	}
	return fmt.Sprintf("Its sync had been confirmed only on %s. ", format.List(names))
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
