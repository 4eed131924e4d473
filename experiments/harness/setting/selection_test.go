package setting_test

import (
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"tornpage/experiments/harness/setting"
)

// A selection is what was selected, and its text reads back as itself.
func TestSelection(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		ops := map[int][]int{}
		for client := range rapid.IntRange(0, 4).Draw(t, "clients") {
			ops[client+1] = rapid.SliceOfNDistinct(rapid.IntRange(0, 12), 0, 8, rapid.ID[int]).Draw(t, "ops")
		}
		s := setting.SelectOps(ops)
		again, err := setting.ParseSelection(s.String())
		require.NoError(t, err)
		require.Equal(t, s.String(), again.String())
		for client := 1; client <= 5; client++ {
			for i := range 14 {
				want := false
				for _, op := range ops[client] {
					want = want || op == i
				}
				require.Equal(t, want, s.Has(client, i))
				require.Equal(t, want, again.Has(client, i))
			}
			require.Len(t, s.Ops(client, 14), len(ops[client]))
		}
	})
}

func TestSelectionText(t *testing.T) {
	for text, want := range map[string]string{
		"": "all", "all": "all", "none": "none", "2:0,1:7-9,1:3": "1:3,1:7-9,2:0", "1:3,1:4,1:1-3": "1:1-4",
	} {
		s, err := setting.ParseSelection(text)
		require.NoError(t, err)
		require.Equal(t, want, s.String())
	}
	for _, text := range []string{"1", "1:", "0:1", "1:5-3", "1:1,", "x:1", "1:99999999999", "1:-1", "1:1-2-3"} {
		_, err := setting.ParseSelection(text)
		require.Error(t, err, text)
	}
}

func FuzzParseSelection(f *testing.F) {
	f.Add("1:3,1:7-9,2:0")
	f.Add("none")
	f.Fuzz(func(t *testing.T, text string) {
		s, err := setting.ParseSelection(text)
		if err != nil {
			return
		}
		again, err := setting.ParseSelection(s.String())
		require.NoError(t, err)
		require.Equal(t, s.String(), again.String())
	})
}
