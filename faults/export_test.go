package faults

// LakeBudget is a budget for tests with two limits: one zone gone, and one disk that decays or is lost.
func LakeBudget() Budget {
	return Budget{Storage: "lake", Claims: []Claim{
		{Kinds: passing()},
		{Kinds: []Kind{KindZoneDown}, AtOnce: 1},
		{Kinds: []Kind{KindRot, KindMisdirectRead, KindLose}, AtOnce: 1},
	}}
}
