package wire

import _ "embed" // for Source

// Source is the text of wire.go.
//
//go:embed wire.go
var Source string
