package score

import (
	"math"

	"tornpage/internal/binomial"
)

// normalQuantile is the half-width of a 95% interval, in standard errors.
const normalQuantile = 1.96

// estimate is a value with its 95% confidence interval.
type estimate struct {
	value, low, high float64
}

// sample has the outcomes of at least one trial, grouped by their first seeds.
type sample map[uint64][]int

// count returns how many trials have this outcome, and how many there are.
func (s sample) count(outcome int) (matches, trials float64) {
	for _, outcomes := range s {
		for _, o := range outcomes {
			trials++
			if o == outcome {
				matches++
			}
		}
	}
	return matches, trials
}

// designEffect returns how many trials carry as much information as one independent trial (Kish, 1965).
//
// The trials of one first seed run similar plans, so they may be lucky together. The result is the variance of the mean
// as seen between the first seeds, divided by its variance for independent trials. It is at least 1.
func (s sample) designEffect() float64 {
	wins, trials := s.count(1)
	losses, _ := s.count(-1)
	mean := (wins - losses) / trials

	var betweenSeeds, betweenTrials float64
	for _, outcomes := range s {
		seedDeviation := 0.0
		for _, o := range outcomes {
			deviation := float64(o) - mean
			seedDeviation += deviation
			betweenTrials += deviation * deviation
		}
		betweenSeeds += seedDeviation * seedDeviation
	}

	seeds := float64(len(s))
	if seeds < 2 || betweenTrials == 0 {
		return 1
	}
	return max(1, seeds/(seeds-1)*betweenSeeds/betweenTrials)
}

// share estimates the share of the outcome 1 among outcomes of 0 and 1.
// The interval is that of Clopper and Pearson, for the equivalent number of independent trials.
func (s sample) share() estimate {
	hits, trials := s.count(1)
	effect := s.designEffect()

	low, high := binomial.Interval(int(math.Round(hits/effect)), int(math.Round(trials/effect)))
	return estimate{hits / trials, low, high}
}

// difference estimates the difference of two shares from pairs of trials. A pair's outcome is 1 if only the first side
// succeeded, -1 if only the second did, and otherwise 0. The interval is that of Bonett and Price (2012), for the equivalent
// number of independent pairs. It adds one win and one loss, so it has a width even if the sides always agree.
func (s sample) difference() estimate {
	wins, pairs := s.count(1)
	losses, _ := s.count(-1)
	effect := s.designEffect()

	n := pairs/effect + 2
	winShare, lossShare := (wins/effect+1)/n, (losses/effect+1)/n
	center := winShare - lossShare
	halfWidth := normalQuantile * math.Sqrt((winShare+lossShare-center*center)/n)

	return estimate{(wins - losses) / pairs, max(center-halfWidth, -1), min(center+halfWidth, 1)}
}
