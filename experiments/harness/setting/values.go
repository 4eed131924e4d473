package setting

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"tornpage/faults"
	"tornpage/internal/format"
)

// Line names the line of a plan that holds a setting.
type Line string

// The two lines with settings.
const (
	ScenarioLine Line = "scenario"
	ConfigLine   Line = "config"
)

// Setting describes one key of a plan. Declare makes them.
type Setting struct {
	Key      string
	Line     Line
	Help     string
	Default  string
	Measured string   // the default in measured runs, if it differs
	Range    string   // the accepted values, for people
	Drawn    []string // the values that seeds draw
	Needs    Features // it applies only to workloads that require these
	Modes    Mode     // it applies only in these modes; 0: in all
	Runtime  bool     // it does not affect stored data, so runs can share a bulk load

	Occasional []string // values that a few correlated plans take; see Field.Sometimes

	NetworkTimeout   bool // see Field.NetworkTimeout
	SoftTimeout      bool // see Field.SoftTimeout
	GrowsWithLatency bool // see Field.GrowsWithLatency

	File bool // its value names a file; see PinFile

	Scaling Scaling
	IsTime  bool
	// Divide is set for a count, a size or a time. It returns a value divided by a factor,
	// but neither below least nor below the setting's range, and the factor that it achieved.
	Divide func(value string, factor float64, least int64) (divided string, achieved float64)

	optional bool // a common setting that applies only where it is listed
	read     func(*faults.Values)
}

// AppliesIn reports whether the setting has an effect in a mode.
func (s Setting) AppliesIn(m Mode) bool { return s.Modes == 0 || s.Modes&m != 0 }

// Values reads the settings of a plan. Errors are collected for Err.
type Values struct {
	plan           faults.Plan
	params, config *faults.Values
	measured       bool
	overrides      []faults.KV
	declared       *[]Setting // set by Declare
}

// NewValues returns a reader of a plan. In a measured run, overrides replace the
// declared defaults.
func NewValues(p faults.Plan, overrides []faults.KV) *Values {
	v := &Values{plan: p, overrides: overrides,
		params: faults.NewValues(string(ScenarioLine), p.Params), config: faults.NewValues(string(ConfigLine), p.Config)}
	v.measured = readMeasure(v)
	return v
}

// undeclared returns a reader for settings that another function declares.
func (v *Values) undeclared() *Values {
	other := *v
	other.declared = nil
	return &other
}

func (v *Values) line(l Line) (*faults.Values, []faults.KV) {
	if l == ScenarioLine {
		return v.params, v.plan.Params
	}
	return v.config, v.plan.Config
}

// Given reports whether the plan's config line sets a key.
func (v *Values) Given(key string) bool {
	_, given := faults.Lookup(v.plan.Config, key)
	return given
}

// GivenParam reports whether the plan's scenario line sets a key.
func (v *Values) GivenParam(key string) bool {
	_, given := faults.Lookup(v.plan.Params, key)
	return given
}

// Err returns the first invalid value, or a key that was neither read nor is in known.
func (v *Values) Err(known []Setting) error {
	for _, s := range known {
		if line, _ := v.line(s.Line); s.read != nil {
			s.read(line)
		} else {
			line.String(s.Key, "")
		}
	}
	return cmp.Or(v.params.Err(), v.config.Err())
}

// Declare lists the settings that read asks for, in order. It must ask for the
// same ones whatever their values.
func Declare[T any](read func(*Values) T) (all []Setting) {
	v := NewValues(faults.Plan{}, nil)
	v.declared = &all
	read(v)
	return all
}

// Dims returns the values that seeds draw for those of the settings that have some.
func Dims(settings ...[]Setting) (dims []faults.Dim) {
	for _, s := range slices.Concat(settings...) {
		if len(s.Drawn) > 0 {
			dims = append(dims, faults.Dim{Key: s.Key, Values: slices.Clone(s.Drawn)})
		}
	}
	return dims
}

// Field is a setting being declared. One of its typed methods reads it.
type Field struct {
	values  *Values
	setting Setting
}

// Param begins a setting of the scenario line, which describes the workload.
func (v *Values) Param(key, help string) Field {
	return Field{v, Setting{Key: key, Line: ScenarioLine, Help: help}}
}

// Config begins a setting of the config line, which describes the servers.
func (v *Values) Config(key, help string) Field {
	return Field{v, Setting{Key: key, Line: ConfigLine, Help: help}}
}

// Draw sets the values that seeds draw. Earlier ones are drawn more often.
func (f Field) Draw(values ...string) Field { f.setting.Drawn = values; return f }

// Sometimes sets values that a few correlated plans take, in every scenario that accepts the
// setting. They must be safe with all other drawn values.
func (f Field) Sometimes(values ...string) Field { f.setting.Occasional = values; return f }

// Measured sets the default for measured runs.
func (f Field) Measured(value string) Field { f.setting.Measured = value; return f }

// Needs limits the setting to workloads that require the features.
func (f Field) Needs(features Features) Field { f.setting.Needs = features; return f }

// In limits the setting to some modes.
func (f Field) In(modes Mode) Field { f.setting.Modes = modes; return f }

// Runtime says that data stored under one value can be opened under another.
func (f Field) Runtime() Field { f.setting.Runtime = true; return f }

// NetworkTimeout marks a duration that must be longer than a round trip.
// On a slow network, its default and the values that a hunt draws grow by Hardware.Growth.
func (f Field) NetworkTimeout() Field { f.setting.NetworkTimeout = true; return f }

// SoftTimeout marks a duration that grows like a NetworkTimeout, but which the servers can work with however short it is.
func (f Field) SoftTimeout() Field { f.setting.SoftTimeout = true; return f }

// GrowsWithLatency marks a limit that must be in proportion to the network's latency, such as a send window.
// A hunt that sets a slow network multiplies the value that it draws by Hardware.NetworkSlowdown.
func (f Field) GrowsWithLatency() Field { f.setting.GrowsWithLatency = true; return f }

// Optional marks a common setting that applies only in the scenarios that list it.
func Optional(f Field) Field { f.setting.optional = true; return f }

// IsOptional reports whether a setting was declared with Optional.
func IsOptional(s Setting) bool { return s.optional }

// readField returns the plan's value or the default. describe gives the texts of
// the default and the range; only Declare needs them.
func readField[T any](f Field, get func(line *faults.Values, key string) T, describe func() (string, string)) T {
	v, s, key := f.values, f.setting, f.setting.Key
	if v.declared != nil {
		s.Default, s.Range = describe()
		s.read = func(line *faults.Values) { get(line, key) }
		*v.declared = append(*v.declared, s)
	}
	line, given := v.line(s.Line)
	value := get(line, key)
	if _, set := faults.Lookup(given, key); set || !v.measured {
		return value
	}
	override, _ := faults.Lookup(v.overrides, key)
	if text := cmp.Or(override, s.Measured); text != "" {
		line = faults.NewValues("default for benchmark runs", []faults.KV{{Key: key, Value: text}})
		if value = get(line, key); line.Err() != nil {
			panic(line.Err()) // a mistake in the declaration, not in the plan
		}
	}
	return value
}

// readQuantity reads a number, size or time that has a range.
func readQuantity[T ~int64](f Field, get func(*faults.Values, string, T, T, T) T, format func(T) string, def, least, most T) T {
	if f.values.declared != nil {
		f.setting.Divide = divider(get, format, least, f.setting.IsTime)
	}

	return readField(f, func(v *faults.Values, key string) T { return get(v, key, def, least, most) },
		func() (string, string) { return format(def), format(least) + " to " + format(most) })
}

// Int reads a whole number.
func (f Field) Int(def, least, most int64) int64 {
	return readQuantity(f, (*faults.Values).Int, func(n int64) string { return strconv.FormatInt(n, 10) }, def, least, most)
}

// Thousandths reads a number such as 12.5 and returns 12500. The arguments are in
// thousandths too.
func (f Field) Thousandths(def, least, most int64) int64 {
	return readQuantity(f, (*faults.Values).Thousandths, faults.FormatThousandths, def, least, most)
}

// Bytes reads a size such as 8KiB.
func (f Field) Bytes(def, least, most int64) int64 {
	return readQuantity(f, (*faults.Values).Bytes, format.Bytes, def, least, most)
}

// Duration reads a time such as 10ms.
func (f Field) Duration(def, least, most time.Duration) time.Duration {
	f.setting.IsTime = true
	value := readQuantity(f, (*faults.Values).Duration, faults.FormatDuration, def, least, most)

	_, given := f.values.line(f.setting.Line)
	_, isGiven := faults.Lookup(given, f.setting.Key)
	if isTimeout := f.setting.NetworkTimeout || f.setting.SoftTimeout; isGiven || !isTimeout || value == 0 {
		return value
	}

	// The default of a measured run is longer than def, and so needs to grow only on a far slower network.
	var network Hardware
	network.readNetwork(f.values.undeclared())
	if growth := network.Growth(f.setting); growth > 1 {
		return max(value, min(def*time.Duration(growth), most))
	}
	return value
}

// Bool reads on or off.
func (f Field) Bool(def bool) bool {
	return readField(f, func(v *faults.Values, key string) bool { return v.Bool(key, def) }, func() (string, string) {
		if def {
			return "on", "on, off"
		}
		return "off", "on, off"
	})
}

// Text reads any word. accepted describes the valid ones, for people.
func (f Field) Text(def, accepted string) string {
	return readField(f, func(v *faults.Values, key string) string { return v.String(key, def) },
		func() (string, string) { return def, accepted })
}

// Parsed reads a value with a form of its own. accepted describes the valid ones, for people.
func Parsed[T fmt.Stringer](f Field, def T, accepted string, parse func(string) (T, error)) T {
	return readField(f, func(v *faults.Values, key string) T { return faults.Parsed(v, key, def, parse) },
		func() (string, string) { return def.String(), accepted })
}

// Choice reads one of the options.
func (f Field) Choice(def string, options ...string) string {
	return readField(f, func(v *faults.Values, key string) string { return v.Choice(key, def, options...) },
		func() (string, string) { return def, strings.Join(options, ", ") })
}
