// Package claim has the builders with which experiments declare their claims and
// the levels of their studies.
//
// This package is not supported API and may change in any release.
package claim

import (
	"strings"

	"tornpage/experiments/study"
	"tornpage/experiments/study/compare"
)

// Figure returns a claim of a single value.
func Figure(name string, published float64, unit compare.ClaimUnit, text string) compare.Claim {
	return compare.Claim{Name: name, Published: published, Unit: unit, Text: text}
}

// Between returns a claim of a range of values.
func Between(name string, low, high float64, unit compare.ClaimUnit, text string) compare.Claim {
	c := Figure(name, (low+high)/2, unit, text)
	c.Range = [2]float64{low, high}
	return c
}

// AtLeast turns a claim's figure into a lower bound.
func AtLeast(c compare.Claim) compare.Claim {
	c.AtLeast = true
	return c
}

// Basis sets the fields of a claim that say how much its verdict proves.
type Basis func(compare.Claim) compare.Claim

func basis(kind compare.ClaimKind, inputs []string) Basis {
	return func(c compare.Claim) compare.Claim {
		c.Kind, c.Fitted = kind, strings.Join(inputs, "; ")
		return c
	}
}

// Predicted marks a figure that has no fitted input, and that no assumed input decides.
func Predicted(c compare.Claim) compare.Claim { return basis(compare.Predicted, nil)(c) }

// PredictedFrom marks a prediction with inputs that were fitted to another measurement, or that
// the source omits and the experiment varies.
func PredictedFrom(inputs ...string) Basis {
	return func(c compare.Claim) compare.Claim {
		c.Given = strings.Join(inputs, "; ")
		return Predicted(c)
	}
}

// Fitted marks figures that the given fitted or assumed inputs decide.
func Fitted(inputs ...string) Basis { return basis(compare.Fitted, inputs) }

// ByConstruction marks a figure that repeats an input or a rule of the design.
func ByConstruction(c compare.Claim) compare.Claim { return basis(compare.ByConstruction, nil)(c) }

// NotTestable marks figures that the testbed cannot measure.
func NotTestable(reason string) Basis {
	return func(c compare.Claim) compare.Claim {
		c.NotTestable = reason
		return c
	}
}

// OneMeasurement marks claims that are not independent of each other, so that a summary counts them once.
func OneMeasurement(name string, claims ...compare.Claim) []compare.Claim {
	for i := range claims {
		claims[i].Measurement = name
	}
	return claims
}

// Level returns a level of a study with "key=value" settings, and fault steps as a
// plan has them. It panics if a step is malformed.
func Level(label, settings string, steps ...string) study.Level {
	parsed, err := study.ParseFaults(steps...)
	if err != nil {
		panic(err)
	}
	return study.Level{Label: label, Settings: study.Settings(settings), Faults: parsed}
}
