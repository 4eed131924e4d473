package checkers_test

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/checkers/audit"
)

// drawing is the data in porcupine's page.
type drawing struct {
	History               []struct{ ClientId int }
	PartialLinearizations [][]struct{ Index int }
}

func draw(t *testing.T, h *checkers.History) drawing {
	var html strings.Builder
	require.NoError(t, new(checkers.Checker).Picture(&html, h, 0))

	var data struct{ Partitions []drawing }
	start := strings.Index(html.String(), `{"Partitions"`)
	require.NoError(t, json.NewDecoder(strings.NewReader(html.String()[start:])).Decode(&data))
	require.Len(t, data.Partitions, 1)
	return data.Partitions[0]
}

func (d drawing) isOrdered() bool {
	return len(d.PartialLinearizations) > 0 && len(d.PartialLinearizations[0]) == len(d.History)
}

// With many clients on one key, porcupine's unguided search runs out of steps.
func TestPictureAgreesWithVerdict(t *testing.T) {
	for seed := range uint64(8) {
		h := audit.Honest(seed, audit.Shape{Clients: 24, Keys: 1, Ops: 200, Unknown: 30, Tokens: seed%2 == 0, Deletes: seed%4 == 0})
		require.True(t, checkers.Linear(h, checkers.Options{}).Green())
		d := draw(t, h)
		require.True(t, d.isOrdered(), "seed %d", seed)

		var rows []int
		for _, o := range d.History {
			rows = append(rows, o.ClientId)
		}
		slices.Sort(rows)
		require.Len(t, slices.Compact(rows), slices.Max(rows)+1, "a row is empty")

		// The last read returns the first value that was written.
		write := slices.IndexFunc(h.Ops, func(o checkers.Op) bool {
			return o.Kind == checkers.Put && o.Outcome == checkers.Committed && o.Values[0] != 0
		})
		for _, o := range slices.Backward(h.Ops) {
			if o.Kind == checkers.Get && o.Outcome == checkers.Committed {
				o.Results[0] = h.Ops[write].Values[0]
				break
			}
		}
		require.Equal(t, checkers.Broken, checkers.Linear(h, checkers.Options{}).Result)
		require.False(t, draw(t, h).isOrdered(), "seed %d", seed)
	}
}

func TestNoPictureWithoutSteps(t *testing.T) {
	h := audit.Honest(1, audit.Shape{Clients: 3, Keys: 1, Ops: 40, Tokens: true})
	var html strings.Builder
	c := checkers.Checker{Options: checkers.Options{Steps: 1}}
	require.ErrorIs(t, c.Picture(&html, h, 0), checkers.ErrNoPicture)
	require.Empty(t, html.String())
}

// Porcupine has no option for this, so a new version of it may need another patch.
func TestRowsHaveTheClientsNumbers(t *testing.T) {
	put := func(id int64, client, worker int) checkers.Op {
		return checkers.Op{ID: id, Client: client, Worker: worker, Kind: checkers.Put, Keys: []int64{0}, Values: []uint64{uint64(id)},
			Outcome: checkers.Committed, Call: 2 * id, Return: 2*id + 1}
	}
	var html strings.Builder
	require.NoError(t, new(checkers.Checker).Picture(&html, &checkers.History{Ops: []checkers.Op{put(1, 4, 7), put(2, 9, 3)}}, 0))
	require.Equal(t, 2, strings.Count(html.String(), "['client 3', 'client 7'][i]"))
}
