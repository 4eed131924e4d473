package pgconf

import (
	"path/filepath"
	"slices"
)

// PostgreSQL's values of the parameters whose settings have another default.
const (
	// FileDefaults are those of postgresql.conf.
	FileDefaults = "wal_keep_size = 0\nsynchronous_standby_names = ''\n"
	// InitdbDefaults are those that a data directory gets when it is made, before version 18.
	InitdbDefaults = "data_checksums = off\n"
)

// WithDefaults puts defaults before the parameters of files, if the first configures a PostgreSQL server, as even a
// file of comments does. Later files change only what they name.
//
// A file with only tornpage's own settings, which known lists, describes hardware or a load, and gets no defaults.
// A postgresql.conf that follows it is then the server's first file. A built-in server has its own defaults.
func WithDefaults(files []string, parameters []Parameter, defaults string, known []string) []Parameter {
	first := slices.DeleteFunc(slices.Clone(parameters), func(p Parameter) bool { return p.overlay })
	isBuiltIn := len(first) > 0 && first[0].BuiltIn
	hasPostgresName := slices.ContainsFunc(files, func(file string) bool { return filepath.Base(file) == "postgresql.conf" })
	hasPostgresParameter := slices.ContainsFunc(first, func(p Parameter) bool { return !slices.Contains(known, p.Name) })
	hasOnlyComments := len(files) > 0 && len(first) == 0
	if isBuiltIn || !hasPostgresName && !hasPostgresParameter && !hasOnlyComments {
		return parameters
	}

	omitted, _ := Parse("PostgreSQL's defaults", defaults) // a test reads them
	for i := range omitted {
		omitted[i].BuiltIn = true
	}
	return append(omitted, parameters...)
}
