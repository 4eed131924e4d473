package sim

import (
	"time"

	"tornpage/sim/draw"
)

// Latency returns a distribution for Net with the shape of the defaults: a narrow
// body around the median and a tail to ten times that.
func Latency(median time.Duration) draw.Quantiles { return tail(int64(median)) }
