package bundle

import (
	"encoding/json"
	"errors"
	"strings"

	"tornpage/checkers"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/shrink"
	"tornpage/experiments/harness/story"
	"tornpage/faults"
)

// Tell puts the story of the plan's run into the bundle; more is what a shrinker
// has found out. A run that passes has no story, which is no error.
func (b *Bundle) Tell(sc run.Scenario, more story.More) error {
	if more.Replay == "" {
		more.Replay = b.Replay(b.FileName())
	}
	s, err := story.Tell(sc, b.Plan, more)
	if errors.Is(err, story.ErrGreen) {
		return nil
	}
	if err != nil {
		return err
	}
	return SetStory(b, *s)
}

// SetStory gives a bundle a story that has already been made of its plan.
func SetStory(b *Bundle, s story.Story) (err error) {
	s.Seed = b.originalSeed()
	s.Picture = "" // Page makes it again from the history
	b.Story, err = json.MarshalIndent(s, "", " ")
	return err
}

// Told is the story; nil if there is none that this version can read.
func (b *Bundle) Told() *story.Story {
	s := &story.Story{}
	if b.Story == nil || json.Unmarshal(b.Story, s) != nil || s.Format != story.Format {
		return nil
	}
	return s
}

// Page is the story, ready for its HTML, with porcupine's picture if the failure
// names a key; nil if Told is. replay is the line that runs it again.
func (b *Bundle) Page(replay string) *story.Story {
	s := b.Told()
	if s == nil {
		return nil
	}
	s.Replay = replay
	key, named := b.Key()
	if k := s.Verdict.Evidence.Key; k != nil {
		key, named = *k, true
	}
	var picture strings.Builder
	if named && (&checkers.Checker{}).Picture(&picture, b.History.Keyed(), key) == nil {
		s.Picture = picture.String()
	}
	return s
}

// Key is the first key that the failure names; false: it names none.
func (b *Bundle) Key() (key int64, named bool) {
	for _, id := range b.Worst().Ops {
		for _, o := range b.History.Ops {
			if o.ID == id && len(o.Keys) > 0 {
				return o.Keys[0], true
			}
		}
	}
	return 0, false
}

// Found is what a shrinker has found out, for a story.
func Found(r *shrink.Result) story.More {
	return story.More{First: story.Size(r.First), Last: story.Size(r.Last), Without: r.Without, Neighbour: r.Neighbour, Chance: r.Chance}
}

// OfShrunk returns the bundle of a shrunk plan with its story, and its run. original is the plan as it was found.
func OfShrunk(sc run.Scenario, original, shrunk faults.Plan, more story.More) (*Bundle, *run.Traced, error) {
	b, m, err := Record(sc, run.ShrunkFrom(shrunk, original))
	if err != nil {
		return nil, nil, err
	}
	if faults.Print(original) != faults.Print(shrunk) {
		b.First = &original
	}
	return b, m, b.Tell(sc, more)
}

// Smallest shrinks a failing plan and returns the bundle of the result, with its report.
func Smallest(sc run.Scenario, p faults.Plan, opt shrink.Options) (*Bundle, *run.Traced, error) {
	r, err := shrink.Shrink(sc, p, opt)
	if err != nil {
		return nil, nil, err
	}
	return OfShrunk(sc, p, r.Plan, Found(r))
}
