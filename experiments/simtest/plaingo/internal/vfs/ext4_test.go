//go:build linux && (amd64 || arm64)

package vfs

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"tornpage/internal/crash/realfs"
)

// A sync of a file saves a rename only if the file has changed since.
func TestExt4CommitsUpToTheLastChange(t *testing.T) {
	const rename = "rename d/c e/c"
	for script, mayBeLost := range map[string]bool{
		"write a 0 10; write b 300 10; fsync b; " + rename + "; fsync a": true,
		"write a 4600 10; " + rename + "; fsync a":                       true,
		"write a 4600 10; " + rename + "; write a 0 10; fdatasync a":     true,
		rename + "; fsync a":                         true,
		rename + "; write a 0 10; fsync a":           false,
		rename + "; write a 4600 10; fdatasync a":    false,
		rename + "; truncate a 10; fdatasync a":      false,
		rename + "; fallocate a 9000; fdatasync a":   false,
		rename + "; create f; remove a; fdatasync f": false,
		rename + "; fsync e/c":                       false,
		rename + "; fsync .":                         false,
	} {
		for _, config := range []Config{{Ext4: true}, {Ordered: true}} {
			lost := false
			afterPowerFailures(t, realfs.ParseScript(script), config, 20, func(files []realfs.File) bool {
				lost = slices.ContainsFunc(files, func(f realfs.File) bool { return f.Path == "d/c" })
				return lost
			})
			assert.Equal(t, mayBeLost, lost, "%s with %+v", script, config)
		}
	}
}
