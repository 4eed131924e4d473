//go:build linux && (amd64 || arm64)

package plaingo_test

import (
	"os"
	"testing"
)

func TestExt4(t *testing.T) {
	replaceAndSyncFile := func(name string) {
		replace(name)
		syncPath(name)
	}
	replaceUnsynced := func(name string) {
		os.WriteFile(name+".tmp", []byte("new"), 0o600)
		os.Rename(name+".tmp", name)
	}

	for _, c := range []struct {
		name                   string
		update                 func(string)
		accepted, config, want string
	}{
		{"rename", replace, "new", redraw, "ext4: allows this"},
		{"data", replaceUnsynced, "old new", "", "ext4: allows this"},
		{"order", moveByLink, "old", redraw, "ext4: only POSIX"},
		{"file-sync", replaceAndSyncFile, "new", redraw, "ext4: only POSIX"},
		{"setting", moveByLink, "old", redraw + " fs.ext4=on", "passes"},
		{"invalid", moveByLink, "old", redraw + " fs.ext4=maybe", "fs.ext4.*fix the plan"},
	} {
		t.Run(c.name, func(t *testing.T) { replay(t, updatesOnce(c.update, c.accepted), slowOps+"\n"+c.config, c.want) })
	}
}
