package app

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"tornpage/cmd/tornpage/internal/pgconf"
	"tornpage/experiments/study"
	"tornpage/faults"
	"tornpage/internal/format"
)

// ConfigFlag is the value of --config: files in the syntax of postgresql.conf.
type ConfigFlag struct {
	// Serves says that the server is real. It has clients' sessions, and keeps the choices of initdb with its data.
	Serves bool
	// MaxConnections is set by Apply to that parameter, if it is given.
	MaxConnections int
	// Assumptions are collected by each call of Apply. A study must check them against its runs.
	Assumptions []pgconf.Assumption

	files   []string
	config  pgconf.Config
	inFiles []pgconf.Parameter // without those of the command line
	warned  []string
}

// Add declares the flag.
func (f *ConfigFlag) Add(c *cobra.Command) {
	c.Flags().StringArrayVar(&f.files, "config", nil, "read settings from `FILE` in postgresql.conf syntax, or from a built-in server ("+
		strings.Join(pgconf.ServerNames(), ", ")+"); repeatable; later files and other flags win")
}

// Apply reads the files and passes their settings to add, which returns the keys that
// it has no use for. PostgreSQL parameters are moved from set to the end of the files, and
// the levels of factors get the settings that derive from them. Apply warns about every
// parameter that has no effect.
func (f *ConfigFlag) Apply(a *App, set *[]faults.KV, factors []study.Factor, add func([]faults.KV) ([]string, error)) error {
	respell(*set, factors)
	f.config = pgconf.Config{}
	if len(f.files) == 0 && !needsTranslation(*set, factors) {
		return nil
	}
	if err := checkVaried(factors); err != nil {
		return err
	}

	parameters, notes, err := pgconf.Read(f.files...)
	if err != nil {
		return fmt.Errorf("--config: %w", err)
	}
	if len(parameters) == 0 && len(f.files) > 0 {
		f.warn(a, "--config: found no parameters in %s", strings.Join(f.files, ", "))
	}
	f.inFiles = slices.Clone(parameters)
	defaults := pgconf.FileDefaults
	if !f.Serves {
		defaults += pgconf.InitdbDefaults
	}
	parameters = overrideParameters(pgconf.WithDefaults(f.files, parameters, defaults, knownKeys()), set, factors)
	varied := findVariedParameters(factors)
	for _, v := range varied {
		parameters = append(parameters, v.levels[0]...)
	}
	if f.config, err = translateConfig(parameters); err != nil {
		return fmt.Errorf("--config: %w", err)
	}

	var settings []faults.KV
	for _, s := range f.config.Settings {
		settings = append(settings, s.KV)
	}
	inapplicable, err := add(settings)
	if err != nil {
		return err
	}

	// If a setting applies, Enforce fails, so what add does with it no longer matters.
	has := func(kv faults.KV) bool {
		inapplicable, _ := add([]faults.KV{kv})
		return len(inapplicable) == 0
	}
	const fittedKey = "observed.record-bytes"
	_, isCalibrated := faults.Lookup(settings, fittedKey)
	use := pgconf.Use{Served: f.Serves, Fitted: isCalibrated && !slices.Contains(inapplicable, fittedKey), Has: has}
	if err := f.config.Enforce(use); err != nil {
		return err
	}
	for _, assumption := range f.config.Assumptions {
		if !slices.Contains(f.Assumptions, assumption) {
			f.Assumptions = append(f.Assumptions, assumption)
		}
	}

	text, _ := faults.Lookup(faults.WithValues(settings, *set...), "clients")
	clients, _ := strconv.Atoi(text) // 0 if it has its default, or is invalid and refused later
	if f.MaxConnections, err = f.config.MaxConnections(max(1, clients)); err != nil {
		return err
	}
	f.warnIgnored(a, inapplicable)
	for _, note := range slices.Concat(notes, f.config.Notes) {
		f.warn(a, "%s", note)
	}
	return deriveLevels(varied, parameters, set)
}

// warn gives each warning once, although a study may apply the files to each of its arms.
func (f *ConfigFlag) warn(a *App, format string, args ...any) {
	if text := fmt.Sprintf(format, args...); !slices.Contains(f.warned, text) {
		f.warned = append(f.warned, text)
		a.Warn("%s", text)
	}
}

func (f *ConfigFlag) warnIgnored(a *App, inapplicable []string) {
	ignored, used := slices.Clone(f.config.Ignored), map[string]bool{}
	for _, s := range f.config.Settings {
		used[s.From.Name] = used[s.From.Name] || s.From.BuiltIn || !slices.Contains(inapplicable, s.Key)
	}
	for name, isUsed := range used {
		if !isUsed {
			ignored = append(ignored, name)
		}
	}
	ignored = slices.DeleteFunc(ignored, func(name string) bool { // every file of calibrate has these
		return strings.HasPrefix(name, study.BaselinePrefix) || strings.HasPrefix(name, "observed.")
	})
	ignored = slices.DeleteFunc(ignored, func(name string) bool { // these have a note of their own
		return slices.ContainsFunc(f.config.Unsafe, func(line string) bool { return strings.HasPrefix(line, name+" ") })
	})
	if slices.Sort(ignored); len(ignored) > 0 {
		flag := "--config"
		if len(f.files) == 0 {
			flag = "--set"
		}
		f.warn(a, flag+": ignored %s without effect here: %s", format.Plural(len(ignored), "parameter"), strings.Join(ignored, ", "))
	}
}

// Unsafe returns the lines that are not simulated, and let a power cut corrupt the server. It is called after Apply.
func (f *ConfigFlag) Unsafe() []string { return f.config.Unsafe }

// SessionDefaults returns the parameters with which a real server's sessions begin. It is called after Apply.
func (f *ConfigFlag) SessionDefaults() map[string]string { return f.config.SessionDefaults }

// Server returns the real server that the files describe, or nil if none is from
// "tornpage calibrate". It is called after Apply.
func (f *ConfigFlag) Server() (*study.Server, error) {
	server, _, err := NewServer(f.inFiles)
	if err != nil {
		return nil, fmt.Errorf("--config: %w", err)
	}
	return server, nil
}

// NewServer returns the real server that parameters describe and its settings, or nil if they have no observed figures.
func NewServer(parameters []pgconf.Parameter) (server *study.Server, settings []faults.KV, err error) {
	var figures []faults.KV
	var assumed []string
	for _, p := range parameters {
		if strings.HasPrefix(p.Name, study.BaselinePrefix) {
			figures = append(figures, faults.KV{Key: p.Name, Value: p.Value})
			if p.Assumed {
				assumed = append(assumed, p.Name)
			}
		}
	}
	if len(figures) == 0 {
		return nil, nil, nil
	}
	config, err := translateConfig(parameters)
	if err != nil {
		return nil, nil, err
	}
	for _, s := range config.Settings {
		settings = append(settings, s.KV)
		if s.From.Assumed {
			assumed = append(assumed, s.Key)
		}
	}

	server, err = study.NewServer(settings, figures)
	if err == nil {
		server.Assume(assumed...)
	}
	return server, settings, err
}

// ParameterMatters is pgconf.Matters for the registered settings.
func ParameterMatters(name, value string) (matters, isKnown bool) {
	return pgconf.Matters(name, value, knownKeys())
}

// Explain adds the file and line to an error about the value of a setting from a file.
// used holds the settings in effect.
func (f *ConfigFlag) Explain(err error, used []faults.KV) error {
	invalid, ok := errors.AsType[*faults.SettingError](err)
	if !ok {
		return err
	}
	for _, s := range f.config.Settings {
		if s.Key == invalid.Key && slices.Contains(used, s.KV) {
			if strings.HasPrefix(s.From.Where, "--") {
				return fmt.Errorf("%s %s=%s: %w", s.From.Where, s.From.Name, s.From.Value, err)
			}
			return fmt.Errorf("%s: %s = %s: %w; change that line, or override it with --set %s=VALUE", s.From.Where, s.From.Name, s.From.Value, err, s.Key)
		}
	}
	return err
}
