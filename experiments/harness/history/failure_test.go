package history

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestFailureFields(t *testing.T) {
	check := func(fields string) (*Report, error) {
		return Check(`{"process":0,"f":"write","value":1,"call":1,"return":2,`+fields+`}`, Options{})
	}

	for _, fields := range []string{`"ok":false`, `"Success":0`, `"type":"ok","ok":false`, `"is_failed":true`, `"timed_out":true`,
		`"error":"not leader"`, `"status":"TIMEOUT"`, `"status":503`, `"result":{"ok":false}`, `"fail":1`, `"rolled_back":true`,
		`"code":500`, `"exit_code":1`, `"rc":-1`, `"sqlstate":"40001"`, `"meta":{"error":"timeout"}`, `"ok":null`} {
		_, err := check(fields)
		require.ErrorContains(t, err, "reports a failure", fields)
	}

	for _, fields := range []string{`"ok":true`, `"error":null`, `"err":""`, `"sqlstate":"00000"`, `"status":200`,
		`"type":"fail","ok":false`} {
		report, err := check(fields)
		require.NoError(t, err, fields)
		require.NotContains(t, fmt.Sprint(report.Warnings), "the field", fields)
	}

	report, err := check(`"type":"ok","error":"slow"`)
	require.NoError(t, err)
	require.Contains(t, report.Warnings[0], `error: "slow"`)

	report, err = check(`"timeout":1,"verdict":"nack"`)
	require.NoError(t, err)
	require.Contains(t, report.Warnings[0], `unknown fields were ignored, the first at line 1: "timeout", "verdict";`)

	_, err = check(`"type":"fail","type":"ok"`)
	require.ErrorContains(t, err, `the field type has two values`)

	report, err = Check("0 :invoke :write 1\n0 :ok :write 1 :timeout", Options{})
	require.NoError(t, err)
	require.Contains(t, report.Warnings[0], "error: :timeout")
}

func TestMissingFunction(t *testing.T) {
	_, err := Check(`{"ClientId":0,"Input":{"Op":"put"},"Call":1,"Output":{},"Return":2}`, Options{})
	require.ErrorContains(t, err, "the field f is missing")
}

func TestOverlongEvents(t *testing.T) {
	huge := strings.Repeat("x", maxEventBytes)
	for _, text := range []string{`{"value":"` + huge + `"}`, "0 :invoke :write " + huge, "tornpage history 1\nop " + huge} {
		_, err := Check(text, Options{})
		require.ErrorContains(t, err, "8 MiB, which is the limit")
	}
}
