//go:build enable_antithesis_sdk

package assert

var _ = definedOnlyWithCgo
