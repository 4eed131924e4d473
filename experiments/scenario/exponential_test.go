package scenario_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"tornpage/engine/host"
	"tornpage/experiments/scenario"
)

func TestExponential(t *testing.T) {
	const draws = 100_000
	r, sum, long := host.NewRand(1), time.Duration(0), 0
	for range draws {
		d := scenario.Exponential(&r, time.Second)
		if sum += d; d > 2*time.Second {
			long++
		}
	}
	assert.InEpsilon(t, time.Second, sum/draws, 0.01)
	assert.InEpsilon(t, 0.1353, float64(long)/draws, 0.03) // e^-2
}
