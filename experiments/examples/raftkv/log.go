package main

import "slices"

// Entry is a command in the log, with the term of the leader that appended it.
type Entry struct {
	Term    int
	Command Command
}

// Log holds the entries after the last snapshot. The first entry of a new cluster has index 1.
type Log struct {
	BaseIndex int // last entry that the snapshot covers
	BaseTerm  int
	Entries   []Entry
}

func (l *Log) lastIndex() int { return l.BaseIndex + len(l.Entries) }

func (l *Log) lastTerm() int { return l.term(l.lastIndex()) }

func (l *Log) entry(index int) Entry { return l.Entries[index-l.BaseIndex-1] }

// term returns the term of an entry from BaseIndex to lastIndex.
func (l *Log) term(index int) int {
	if index == l.BaseIndex {
		return l.BaseTerm
	}
	return l.entry(index).Term
}

// contains reports whether the log has an entry with this index and term.
func (l *Log) contains(index, term int) bool {
	return l.BaseIndex <= index && index <= l.lastIndex() && l.term(index) == term
}

// after returns a copy of the entries that follow index.
func (l *Log) after(index int) []Entry { return slices.Clone(l.Entries[index-l.BaseIndex:]) }

// replaceAfter truncates the log after index, and appends entries.
func (l *Log) replaceAfter(index int, entries []Entry) {
	l.Entries = append(l.Entries[:index-l.BaseIndex], entries...)
}

// compact discards the entries that a snapshot covers. If the log conflicts with the snapshot, it discards all.
func (l *Log) compact(s Snapshot) {
	var kept []Entry
	if l.contains(s.Index, s.Term) {
		kept = l.after(s.Index)
	}
	*l = Log{BaseIndex: s.Index, BaseTerm: s.Term, Entries: kept}
}
