package setting

import (
	"math"
	"time"

	"tornpage/faults"
)

// Scaling says what a study does with a count, a size or a time when it scales the server down.
// Every such setting of a built-in design declares it, with one of the methods of Field in this file.
type Scaling struct {
	Kind ScalingKind
	// Least is the value below which the setting is not divided, in its own unit. A time also stays a multiple of it.
	Least int64
	// UnitBytes is the size of the unit in which a cache is given.
	UnitBytes int64
}

// ScalingKind names the method of Field that declared a Scaling.
type ScalingKind int

// The kinds of scaling.
const (
	Undeclared ScalingKind = iota // the setting stays as it is
	Unscaled
	Scaled
	ScaledTo
	ScaledCache
	ScaledLag
)

// Divides reports whether the setting changes with the size of the server.
func (s Scaling) Divides() bool { return s.Kind > Unscaled }

// Unscaled marks a setting that is the same at any size of the server: a rate, a latency,
// a timeout, a number of servers, or a limit on the work that is in flight.
func (f Field) Unscaled() Field { return f.scales(Scaling{Kind: Unscaled}) }

// Scaled marks a count, size or time that is in proportion to the server's data or its checkpoint interval.
// A study that scales the server down divides it by the same factor, and chooses a factor that the setting's range allows.
func (f Field) Scaled() Field { return f.scales(Scaling{Kind: Scaled}) }

// ScaledTo is Scaled for a setting that stops at least, while the rest of the server shrinks further.
// Below least, fixed costs such as a sync for each batch would distort the figures more than the wrong proportion does.
func (f Field) ScaledTo(least int64) Field { return f.scales(Scaling{Kind: ScaledTo, Least: least}) }

// ScaledInterval is ScaledTo for the time between two rounds of background work, which stops at a millisecond.
func (f Field) ScaledInterval() Field { return f.ScaledTo(int64(time.Millisecond)) }

// ScaledCache is ScaledTo for a cache of the data. A study chooses a factor at which the cache still holds
// the same share of the data. If least is 0, the cache keeps the pages that running transactions need.
func (f Field) ScaledCache(unitBytes, least int64) Field {
	return f.scales(Scaling{Kind: ScaledCache, Least: least, UnitBytes: unitBytes})
}

// ScaledLag is ScaledTo for a limit on how far a server may fall behind. It stays as it is in a
// study with faults, whose outages are not scaled either.
func (f Field) ScaledLag(least int64) Field { return f.scales(Scaling{Kind: ScaledLag, Least: least}) }

func (f Field) scales(s Scaling) Field {
	f.setting.Scaling = s
	return f
}

// divider returns Setting.Divide for a quantity whose range begins at lowest.
func divider[T ~int64](get func(*faults.Values, string, T, T, T) T, format func(T) string, lowest T, isTime bool) func(string, float64, int64) (string, float64) {
	return func(value string, factor float64, least int64) (string, float64) {
		// The full-size value may be beyond what a run accepts.
		before := get(faults.NewValues("", []faults.KV{{Value: value}}), "", 0, 0, T(faults.Never))
		if before <= 0 { // it means "no limit", or is invalid
			return value, factor
		}

		step := 1.0
		if isTime {
			step = float64(max(least, 1))
		}
		after := T(step * math.Round(float64(before)/factor/step))
		after = min(max(after, T(least), lowest, 1), before)
		if after == before {
			return value, 1
		}
		return format(after), float64(before) / float64(after)
	}
}
