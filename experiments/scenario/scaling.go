package scenario

// Sizes is the settings of a server that a study is scaling down. Workload.DivideData changes them.
type Sizes interface {
	// Value and Number return a setting, or its default in measured runs.
	Value(key string) string
	Number(key string) float64
	IsOn(key string) bool
	Set(key, value string)
	// Divide divides a setting, but not to less than least. It returns the factor that it achieved.
	Divide(key string, factor, least float64) float64
}

// RowsPerClient is how many rows a scaled-down table keeps for each client, so that sessions seldom meet in one.
const RowsPerClient = 100

// DivideKeys is the default of Workload.DivideData. It divides the setting "keys".
func DivideKeys(s Sizes, factor float64) float64 { return s.Divide("keys", factor, FewestKeys(s)) }

// FewestKeys returns the rows below which a study does not divide the main table.
func FewestKeys(s Sizes) float64 { return max(1000, RowsPerClient*s.Number("clients")) }
