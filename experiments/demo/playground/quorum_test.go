package playground

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"tornpage/experiments/demo/playground/internal/simulate"
	"tornpage/internal/testtier"
)

// The search must find a lost commit exactly where the dialog says that one is possible.
func TestQuorumSearchAgreesWithTheOverlap(t *testing.T) {
	described := describeQuorums()
	require.Len(t, described, 36)

	for scheme, facts := range described {
		// The choices on both sides of the boundary are the telling ones.
		sum := int(scheme[0]-'0') + int(scheme[len(scheme)-1]-'0')
		if sum != 6 && sum != 7 || !testtier.Full() && scheme[0] != '3' {
			continue
		}
		require.Equal(t, "every read meets every write", facts[0].Name)

		response := simulate.Run(simulate.Request{Input: fmt.Appendf(nil, readCourse(t)[3].QuorumPlan, scheme), Hunt: true})
		if facts[0].Value == "yes" {
			assert.Contains(t, response.Error, "no commit was lost in 15 runs", scheme)
		} else if assert.Empty(t, response.Error, scheme) {
			assert.Equal(t, "durable", response.Recording.Verdicts[0].Check, scheme)
			assert.Contains(t, response.Recording.Plan, "quorum.scheme="+scheme)
			assert.Less(t, response.Recording.End, 2*time.Second, "%s: a crash loop would take long in a browser", scheme)
		}
	}
}
