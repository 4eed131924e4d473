package resume

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

func TestShardsPartitionTheWork(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		n, total := rapid.IntRange(1, 20).Draw(t, "shards"), rapid.Uint64().Draw(t, "total")
		var next uint64
		for i := 1; i <= n; i++ {
			first, count := Shard{i, n}.Range(total)
			require.Equal(t, next, first)
			require.LessOrEqual(t, count-total/uint64(n), uint64(1))
			next += count
		}
		require.Equal(t, total, next)
	})
}

func FuzzShardFile(f *testing.F) {
	f.Add(`{"name":"identity","value":"{\"Shard\":{\"Index\":1,\"Count\":2},\"Args\":[\"hunt\"]}"}` + "\n" + `{"name":"shard finished","value":true}`)
	f.Fuzz(func(t *testing.T, text string) {
		if file, err := parseShardFile(strings.NewReader(text)); err == nil {
			require.NotEmpty(t, file.Args)
			parsed, err := ParseShard(file.Shard.String())
			require.NoError(t, err)
			require.Equal(t, file.Shard, parsed)
		}
	})
}
