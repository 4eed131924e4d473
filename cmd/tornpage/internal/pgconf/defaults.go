package pgconf

import (
	"path/filepath"
	"slices"
)

// PostgreSQL's values of the parameters whose settings have another default.
const (
	// FileDefaults are those of postgresql.conf.
	FileDefaults = "max_slot_wal_keep_size = -1\nsynchronous_standby_names = ''\n"
	// InitdbDefaults are those that a data directory gets when it is made, before version 18.
	InitdbDefaults = "data_checksums = off\n"
)

// WithDefaults puts defaults before the parameters of files, if those configure a PostgreSQL server, as even a file of
// comments does. Files with only tornpage's own settings, which known lists, describe hardware or a load, and get none.
func WithDefaults(files []string, parameters []Parameter, defaults string, known []string) []Parameter {
	hasPostgresName := slices.ContainsFunc(files, func(file string) bool { return filepath.Base(file) == "postgresql.conf" })
	hasPostgresParameter := slices.ContainsFunc(parameters, func(p Parameter) bool { return !p.BuiltIn && !slices.Contains(known, p.Name) })
	hasOnlyComments := len(files) > 0 && len(parameters) == 0
	if !hasPostgresName && !hasPostgresParameter && !hasOnlyComments {
		return parameters
	}

	omitted, _ := Parse("PostgreSQL's defaults", defaults) // a test reads them
	for i := range omitted {
		omitted[i].BuiltIn = true
	}
	return append(omitted, parameters...)
}
