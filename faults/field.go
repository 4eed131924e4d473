package faults

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"
)

// field points to one KEY=VALUE of an action. At most one of the pointers is set,
// and it decides how the value is parsed, printed, checked, merged, simplified and
// drawn. A field without a pointer is a bare keyword.
type field struct {
	key  string
	kind Kind // needed only if the action has several fields
	// required marks the only field of an action. Of several fields, a step gives at least one.
	required bool

	rate   *Rate
	factor *uint32
	count  *uint32
	flag   *bool
	dur    *time.Duration
	ppm    *int64

	signed   bool   // dur may be negative
	usualMax uint32 // the highest count that Arbitrary chooses
	unit     string // what count counts
}

// fieldFor returns the first field of a kind, or a bare keyword if there is none.
func fieldFor(k Kind, fields []field) field {
	if i := slices.IndexFunc(fields, func(f field) bool { return f.required || f.kind == k }); i >= 0 {
		return fields[i]
	}
	return field{}
}

// given reports whether the field appears in the action's text.
func (f field) given() bool { return f.required || !f.isZero() }

func (f field) isZero() bool {
	switch {
	case f.rate != nil:
		return *f.rate == 0
	case f.factor != nil:
		return *f.factor == 0
	case f.count != nil:
		return *f.count == 0
	case f.flag != nil:
		return !*f.flag
	case f.dur != nil:
		return *f.dur == 0
	case f.ppm != nil:
		return *f.ppm == 0
	}
	return true
}

func (f field) isKeyword() bool { return f == field{key: f.key, kind: f.kind, required: true} }

func (f field) clear() {
	switch {
	case f.rate != nil:
		*f.rate = 0
	case f.factor != nil:
		*f.factor = 0
	case f.count != nil:
		*f.count = 0
	case f.flag != nil:
		*f.flag = false
	case f.dur != nil:
		*f.dur = 0
	case f.ppm != nil:
		*f.ppm = 0
	}
}

func (f field) String() string {
	switch {
	case f.rate != nil:
		return f.key + "=" + f.rate.String()
	case f.factor != nil:
		return f.key + "=" + formatFactor(*f.factor)
	case f.count != nil:
		return f.key + countSuffix(*f.count)
	case f.dur != nil:
		return f.key + "=" + FormatDuration(*f.dur)
	case f.ppm != nil:
		return f.key + "=" + strconv.FormatInt(*f.ppm, 10) + "ppm"
	}
	return f.key
}

// read sets a field from the text behind its "=". Without that, a rate is 100% and a count is 1.
func (f field) read(value string, hasValue bool) (err error) {
	switch {
	case (f.flag != nil || f.isKeyword()) && hasValue:
		return fmt.Errorf("takes no value, found %s", quote(value))
	case f.isKeyword():
	case f.flag != nil:
		*f.flag = true
	case f.rate != nil && !hasValue:
		*f.rate = Million
	case f.count != nil && !hasValue:
		*f.count = 1
	case !hasValue:
		return fmt.Errorf("expected a value after %s=", f.key)
	case f.rate != nil:
		*f.rate, err = ParseRate(value)
	case f.factor != nil:
		*f.factor, err = parseFactor(value)
	case f.count != nil:
		*f.count, err = parseCount(value)
	case f.dur != nil:
		*f.dur, err = ParseDuration(value)
	case f.ppm != nil:
		*f.ppm, err = parsePPM(value)
	}
	return err
}

// merge adds the same field of another action that acts at the same time: the
// stronger of two faults, except that skews and drifts add up.
func (f field) merge(o field) {
	switch {
	case f.rate != nil:
		*f.rate = max(*f.rate, *o.rate)
	case f.factor != nil:
		*f.factor = max(*f.factor, *o.factor)
	case f.count != nil:
		*f.count = max(*f.count, *o.count)
	case f.flag != nil:
		*f.flag = *f.flag || *o.flag
	case f.dur != nil && f.signed:
		*f.dur = min(max(*f.dur+*o.dur, -maxSpan), maxSpan)
	case f.dur != nil:
		*f.dur = max(*f.dur, *o.dur)
	case f.ppm != nil:
		*f.ppm = min(max(*f.ppm+*o.ppm, -maxDriftPPM), maxDriftPPM)
	}
}

// checkFields checks the ranges of an action's fields, and that it gives one if it has any.
func checkFields(fields []field) error {
	if len(fields) > 0 && !slices.ContainsFunc(fields, field.given) {
		return fmt.Errorf("no fault is given; expected one of %s", list(keysOf(fields)))
	}

	for _, f := range fields {
		if !f.given() {
			continue
		}
		if err := f.check(); err != nil {
			return fmt.Errorf("%s: %w", f.key, err)
		}
	}
	return nil
}

func (f field) check() error {
	switch {
	case f.rate != nil && *f.rate > Million:
		return fmt.Errorf("rate %v is above 100%%", *f.rate)
	case f.factor != nil:
		return checkFactor(*f.factor)
	case f.count != nil && *f.count == 0:
		return fmt.Errorf("the count of %s is 0, so nothing would happen", f.unit)
	case f.dur != nil && (*f.dur > maxSpan || *f.dur < -maxSpan || *f.dur < 0 && !f.signed):
		return fmt.Errorf("time %v is out of range", *f.dur)
	case f.ppm != nil && (*f.ppm > maxDriftPPM || *f.ppm < -maxDriftPPM):
		return fmt.Errorf("drift %dppm exceeds the limit of %dppm", *f.ppm, maxDriftPPM)
	case f.isZero() && !f.isKeyword():
		return errors.New("the value is 0, so nothing would happen")
	}
	return nil
}

func keysOf(fields []field) []string {
	keys := make([]string, len(fields))
	for i, f := range fields {
		keys[i] = f.key
	}
	return keys
}
