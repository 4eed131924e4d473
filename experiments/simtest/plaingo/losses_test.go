//go:build linux && (amd64 || arm64)

package plaingo_test

import (
	"log"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"tornpage/experiments/simtest/plaingo"
	"tornpage/internal/testtier"
)

// updatesOnce is a scenario whose second server starts with some durable files that hold "old", and updates
// each. After the final power failure, the run fails if one holds something that is not accepted.
func updatesOnce(update func(name string), accepted string) plaingo.Scenario {
	names := strings.Split("abcdefgh", "")
	s := withSecondServer(func(restarted bool) {
		for _, name := range names {
			if !restarted {
				os.WriteFile(name, []byte("old"), 0o600)
				os.WriteFile(name+".new", []byte("new"), 0o600)
			} else if text := currentVersion(name); text == "" || !strings.Contains(accepted, text) {
				log.Print("bad file")
			}
		}
		if restarted {
			return
		}

		syscall.Sync()
		time.Sleep(300 * time.Millisecond)
		for _, name := range names {
			update(name)
			os.WriteFile(name+".log", []byte("nobody needs this"), 0o600)
		}
	})
	s.LogFailures = []string{"bad file"}
	return s
}

func currentVersion(name string) string {
	text, err := os.ReadFile(name)
	if err != nil {
		text, _ = os.ReadFile(name + ".moved")
	}
	return string(text)
}

func overwrite(name string) {
	f, _ := os.OpenFile(name, os.O_WRONLY, 0)
	f.WriteString("new")
}

func replace(name string) { os.Rename(name+".new", name) }

func storeInMapping(name string) {
	f, _ := os.OpenFile(name, os.O_RDWR, 0)
	data, _ := syscall.Mmap(int(f.Fd()), 0, 3, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_SHARED)
	copy(data, "new")
}

func moveByLink(name string) {
	os.Link(name, name+".moved")
	os.Remove(name)
}

// onlyLoss matches a report that blames one call and no other.
func onlyLoss(what, function, advice string) string {
	return `\n *[^ mnluf].*\n *lost: the ` + what + ` on \w+, in the power failure at event \d+.*\n +in \S*` + function +
		`\S* at \w+.go:\d+\n( +in .*\n)* +` + advice + `.*\n *rerun: the plan passes if that is synced just before the power fails\n`
}

const slowOps = "ops=20 think=400ms"

// redraw selects a seed whose power failure undoes directory changes, and out of order.
const redraw = "config seed.offset=1"

func TestLossesNameTheirCall(t *testing.T) {
	syncEach := func(name string) {
		overwrite(name)
		syncPath(name)
	}
	syncFirst := func(name string) {
		overwrite(name)
		if name == "a" {
			syncPath(name)
		}
	}

	for _, c := range []struct {
		name        string
		scenario    plaingo.Scenario
		fault, want string
	}{
		{"rename", updatesOnce(replace, "new"), redraw,
			onlyLoss(`rename of .*new to /data/.`, "replace", ".*fsync of the directory /data,")},
		{"mapping", updatesOnce(storeInMapping, "new"), "",
			onlyLoss(`store to a mapping of /data/.`, "storeInMapping", ".*msync of /data/")},
		{"order", updatesOnce(moveByLink, "old"), redraw,
			onlyLoss(`link of .*moved`, "moveByLink", "missing sync: .* before the removal of")},
		{"failed", updatesOnce(syncEach, "new"), "at 290ms disk second-m/disk fail-sync",
			onlyLoss(`write to .*`, "overwrite", "failed sync")},
		{"other-file", updatesOnce(syncFirst, "new"), "",
			onlyLoss(`write to /data/.`, "overwrite", "no sync yet")},
	} {
		t.Run(c.name, func(t *testing.T) { replay(t, c.scenario, slowOps+"\n"+c.fault, c.want) })
	}
}

func TestLostWriteInTextAndHTML(t *testing.T) {
	const advice = "missing sync: fsync of /data/log,"
	dir := ""
	if !simulated() {
		dir = t.TempDir()
	}
	setFlag(t, "tornpage.report", dir)
	replay(t, keyValue("nosync"), slowOps, onlyLoss("write to /data/log", "main.commit", advice))

	html, err := os.ReadFile(dir + "/" + t.Name() + "-1.html")
	if err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]bool{advice: true, "answered by db": true, "sent to db": false, "Operator exits": false} {
		if strings.Contains(string(html), text) != want {
			t.Errorf("the report contains %q: %v, want %v", text, !want, want)
		}
	}
}

// The final power failure also loses writes of this call, but only after a client has missed one.
func TestLossesPrecedeTheViolation(t *testing.T) {
	replay(t, keyValue("nosync"), "ops=200 keys=2\nafter event 990 for 1ms power-off db-m", `in the power failure at event 99\d\b`)
}

// A sync of the harmless second write would also persist the first, which must still be named.
func TestLossesInOneBlock(t *testing.T) {
	overwriteTwice := func(name string) {
		overwrite(name)
		f, _ := os.OpenFile(name, os.O_WRONLY, 0)
		f.WriteAt([]byte("w"), 2)
	}
	replay(t, updatesOnce(overwriteTwice, "new"), slowOps, `(?s)in \S*\.overwrite at .*may be harmless`)
}

func TestHarmlessLossesAreNotBlamed(t *testing.T) {
	const noLineBeginsWithLost = `( *([^ l\n]|l[^o]).*\n)*`
	replay(t, updatesOnce(overwrite, "neither"), slowOps, `Files that lost writes: .*\n`+noLineBeginsWithLost+`\z`)
}

// exportTo chooses a folder for the next export, and returns a function that checks the output of a script in it.
func exportTo(t *testing.T) (expect func(script, want string)) {
	testtier.FullOnly(t)
	if simulated() {
		return func(string, string) {}
	}

	dir := t.TempDir() + "/new"
	setFlag(t, "tornpage.export", dir)
	return func(script, want string) {
		t.Helper()
		c := exec.Command("sh", "-ec", script)
		c.Dir = dir
		if got, err := c.CombinedOutput(); err != nil || string(got) != want {
			t.Errorf("%s printed %q (%v), want %q", script, got, err, want)
		}
	}
}

func TestExport(t *testing.T) {
	s := withSecondServer(func(restarted bool) {
		if restarted {
			os.RemoveAll("dir")
			return
		}
		os.Mkdir("dir", 0o750)
		os.WriteFile("dir/a|b", []byte("data"), 0o640)
		os.Truncate("dir/a|b", 1<<20)
		os.Link("dir/a|b", "hard")
		os.Symlink("/etc/config", "soft")
		syscall.Sync()
	})
	s.Settings = []plaingo.Setting{{Name: "size", Values: []string{"7"}}}
	s.Servers[1].Files, s.Servers[1].Env = map[string]string{"/etc/config": "size=${size}"}, []string{"NOTE=it's ${size}"}

	expect := exportTo(t)
	replay(t, s, "ops=4", `exported the disks and command lines at event \d+`)
	replay(t, s, "ops=4", `is not empty; name a new or empty folder`)
	expect(`cd second/disk/data; stat -c '%a %h %s' 'dir/a|b'; stat -c %a dir; head -c4 hard; cat soft`, "640 2 1048576\n750\ndatasize=7")
	expect(`PROGRAM=env sh second/command.sh | grep ^NOTE=; PROGRAM=echo sh db/command.sh`, "NOTE=it's 7\n-mode \n")

	expect = exportTo(t)
	setFlag(t, "tornpage.export.at", "99999999")
	replay(t, s, "ops=4", `the run ends at event \d+, before event 99999999`)
	setFlag(t, "tornpage.export.at", "1")
	replay(t, s, "ops=4", `exported the disks and command lines at event 1 `)
	expect(`ls second/disk/data`, "")

	requireOutput(t, s, "-tornpage.export needs -tornpage.plan")
	setFlag(t, "tornpage.export", "")
	requireOutput(t, s, "-tornpage.export.at needs -tornpage.export")
}

func TestExportShowsWhatWasLost(t *testing.T) {
	s := updatesOnce(overwrite, "old new")
	expect := exportTo(t)
	replay(t, s, slowOps, "exported")
	expect(`grep -h . second/disk/data/? | sort -u`, "new\nold\n")

	s.SkipFaults = []string{"power-off", "zone-down"}
	expect = exportTo(t)
	replay(t, s, slowOps, "exported")
	expect(`grep -h . second/disk/data/? | sort -u`, "new\n")
}
