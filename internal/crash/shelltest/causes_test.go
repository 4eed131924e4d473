//go:build linux && (amd64 || arm64)

package shelltest

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/internal/crash"
	"tornpage/internal/testtier"
)

const (
	enter    = `cd "$TORNPAGE_DIR"; `
	chatter  = `for i in 1 2 3 4 5 6; do echo line >>debug.log; done; `
	oldOrNew = `read -r text <config; [ "$text" = old ] || [ "$text" = new ]`
)

func TestCauses(t *testing.T) {
	type cause struct {
		mechanism crash.Mechanism
		fix       string
	}
	for name, c := range map[string]struct {
		run, check string
		want       []cause
	}{
		"bystander": {chatter + `echo new >tmp; ` + chatter + `mv tmp config; ` + chatter, oldOrNew,
			[]cause{{crash.NameBeforeData, "fsync tmp before the rename of tmp to config"}}},
		"one mechanism in two files": {`echo new >x; mv x config; echo new >y; mv y other`,
			oldOrNew + ` && { [ ! -e other ] || [ -s other ]; }`,
			[]cause{{crash.NameBeforeData, "before the rename of"}}},
		"two mechanisms with one message": {`echo new >tmp; mv tmp config; ` + chatter + `echo saved`, checkSave,
			[]cause{{crash.NameBeforeData, "fsync tmp before"}, {crash.AckBeforeName, "fsync the top directory before the ack"}}},
		"lock file first": {`: >lock; echo new >tmp; mv tmp config; ` + chatter + `rm lock`, `[ ! -e lock ] && { ` + oldOrNew + `; }`,
			[]cause{{crash.NotAtomic, "let recovery"}, {crash.NameBeforeData, "fsync tmp before the rename of tmp to config"}}},
		"log emptied before its checkpoint": {`: >config; sync config; echo old >tmp; sync tmp; mv tmp data; sync .; echo x >>config`,
			`grep -qs old config data`, []cause{{crash.EmptiedEarly, "only then truncate it"}}},
		"rewrite": {`exec 3>config; ` + chatter + `echo new >&3`, oldOrNew, []cause{{crash.RewriteInPlace, "rename it over"}}},
		"directory from outside": {`mkdir ../new; echo new >../new/f; sync ../new/f; mv ../new new`, `[ ! -e new ] || grep -q new new/f`,
			[]cause{{crash.ChangeBeforeName, "/new before the rename of /"}}},
		"rename from outside": {`echo new >../tmp; mv ../tmp config`, oldOrNew,
			[]cause{{crash.NameBeforeData, "/tmp before the rename of /"}}},
		"mode from outside": {`echo new >../t; sync ../t; chmod 600 ../t; mv ../t f`, `[ ! -e f ] || [ "$(stat -c %a f)" = 600 ]`,
			[]cause{{crash.UnsyncedMode, "/t to mode 0600; move it to just before the rename of /"}}},
		"entry from outside": {`mkdir ../s; sync ../s; echo new >../s/f; sync ../s/f; mv ../s s`, `[ ! -e s ] || [ -s s/f ]`,
			[]cause{{crash.ChangeBeforeName, "/s/f; move it to just before the rename of /"}}},
		"range sync outside": {`printf %0600d 0 >../t; echo x | dd of=../t bs=4096 seek=1 oflag=sync status=none; mv ../t f`,
			`[ ! -e f ] || grep -q ^000 f`, []cause{{crash.NameBeforeData, "/t before the rename of /"}}},
		"early sync outside": {`: >../t; sync ../t; echo new >>../t; mv ../t config`, oldOrNew,
			[]cause{{crash.NameBeforeData, "flush any buffered data before that sync"}}},
		"torn write after its rename": {`: >tmp; mv tmp config; printf 'new\n%05000d\n' 0 >../t; cat ../t >>config`,
			`[ -s config ] || { echo empty; exit 1; }; grep -q old config || [ "$(tr -d '\0' <config | wc -c)" = 5005 ]`,
			[]cause{{crash.NameBeforeWrite, "move the rename of tmp to config after"}}},
		"fdatasync skips the time": {`stat -c %y config >time; sync time .; sleep 0.02; echo new 1<>config; sync -d config; echo saved`,
			`[ ! -s "$TORNPAGE_ACKS" ] || ! stat -c %y config | cmp -s - time`, []cause{{crash.UnsyncedAttribute, "use fsync there"}}},
		"time without data": {`echo new >copy; touch -d @1000 copy`, `[ "$(stat -c %Y copy)" != 1000 ] || grep -q new copy`,
			[]cause{{crash.WriteBeforeData, "fsync copy before the change of the modification time"}}},
		"batch of acknowledgements": {`echo new 1<>config; echo 1; echo 2; echo 3; sync config`, `! grep -q 3 "$TORNPAGE_ACKS" || grep -q new config`,
			[]cause{{crash.AckBeforeData, `comes too late; move it before the acknowledgement "1"`}}},
		"index before data": {`echo new 1<>config; sync config; echo x >data; sync data .`, `grep -q old config || grep -qs x data`,
			[]cause{{crash.ChangeBeforeWrite, "(operation 4) comes too late; move it and a sync of data before the write of 4 bytes"}}},
		"index before a buffer": {`: >data; sync data .; echo new >tmp; sync tmp; mv tmp config; sync .; echo x >>data`, `grep -q old config || grep -q x data`,
			[]cause{{crash.ChangeBeforeWrite, "flush any buffered data before the sync of data (operation 2), or else move it"}}},
		"no order is atomic": {`: >data; sync .; echo new 1<>config; sync config; echo x >>data; sync data`,
			`if grep -q old config; then ! grep -qs x data; else grep -q x data; fi`, []cause{{crash.NotAtomic, "let recovery"}}},
		"parent directory": {`mkdir d; echo x >d/f; sync d/f d; ln -s d/f link`, `[ ! -L link ] || [ -s link ]`,
			[]cause{{crash.ChangeBeforeName, "fsync the top directory before the creation of link"}}},
	} {
		t.Run(name, func(t *testing.T) {
			r, err := Run(t.Context(), saveConfig(t, enter+c.run, enter+c.check))
			require.NoError(t, err)
			require.Len(t, r.Findings, len(c.want))
			for i, want := range c.want {
				found := false
				for _, f := range r.Findings {
					require.NotContains(t, f.Details(), "debug.log")
					if f.Mechanism == want.mechanism {
						found = true
						require.Contains(t, f.Fix, want.fix)
						require.Equal(t, want.mechanism, saveAndLoad(t, f.Image).Explain().Mechanism)
						require.Equal(t, want.mechanism.NeedsSync(), f.Confirmation != nil && f.Confirmation.Confirmed, f.Details())
					}
				}
				require.True(t, found, "no %s", want.mechanism)
				require.LessOrEqual(t, len(r.Findings[max(0, i-1)].Model.UpTo()), len(r.Findings[i].Model.UpTo()))
			}
		})
	}
}

func saveAndLoad(t *testing.T, img crash.Image) crash.Image {
	var saved bytes.Buffer
	require.NoError(t, crash.Encode(&saved, crash.Label{}, img))
	_, img, err := crash.Decode(&saved)
	require.NoError(t, err)
	return img
}

func TestIgnoredDirectorySync(t *testing.T) {
	o := saveConfig(t, strings.Replace(safeSave, "sync . &&", "sync .;", 1), checkSave)
	o.Fault, _ = crash.ParseFault("sync:EIO:2")
	r, err := Run(t.Context(), o)
	require.NoError(t, err)
	require.Len(t, r.Findings, 1)
	require.Equal(t, crash.IgnoredSyncError, r.Findings[0].Mechanism)
}

func TestErrorWithoutCrash(t *testing.T) {
	for name, c := range map[string]struct{ run, fault, want string }{
		"same place as a kill": {`echo new >config`, "write:ENOSPC", "alone did this damage, without a crash. At operation 2, a write of config"},
		"ignored error":        {`echo new >tmp; sync tmp; mv tmp config`, "write:ENOSPC", "No crash is needed"},
		"handled error":        {`echo new >tmp && mv tmp config`, "write:ENOSPC", ""},
		"needs a crash too":    {`echo new >tmp; sync tmp; mv tmp config`, "sync:EIO", ""},
	} {
		t.Run(name, func(t *testing.T) {
			r := runInDir(t, c.run, oldOrNew, func(o *Options) { o.Fault, _ = crash.ParseFault(c.fault) })
			require.Len(t, r.Findings, 1)

			f := r.Findings[0]
			require.Contains(t, f.Details(), c.want)
			require.Equal(t, c.want != "", strings.Contains(f.WithoutCrash, "ENOSPC"), f.Details())
			require.Equal(t, f.Summary(), saveAndLoad(t, f.Image).Explain().Summary())
		})
	}
}

// A banner, a closing line and a group commit are no gaps.
func TestControlsFailOnAGoodCheck(t *testing.T) {
	r, err := Run(t.Context(), saveConfig(t,
		enter+`echo banner; : >f1; sync .; echo ok; : >f2; : >f3; sync .; echo ok; echo ok; : >clean; echo bye`,
		enter+`[ "$(ls | grep -c ^f)" -ge "$(grep -c ok "$TORNPAGE_ACKS")" ]`))
	require.NoError(t, err)
	require.Zero(t, r.Failed)
	require.Empty(t, r.Warnings)
	require.Len(t, r.Controls, 3)
	require.Equal(t, "all", Method(r.Models[2]))
}

// The check damages what it examines, and each image must have it again.
func TestImagesKeepTimesAndModes(t *testing.T) {
	o := saveConfig(t, enter+`echo x >new; chmod 4750 new; touch -d @2000 new; sync new .; echo saved`, enter+`
		[ "$(stat -c '%Y %a' config sub | xargs)" = "1000 2755 1000 1777" ] || exit 1
		[ ! -s "$TORNPAGE_ACKS" ] || [ "$(stat -c '%Y %a' new) $(cat new)" = "2000 4750 x" ] || exit 1
		touch config sub/stray; chmod 600 config`)
	setup := exec.Command("sh", "-c", "mkdir -m 1777 sub; chmod 2755 config; touch -d @1000 config sub")
	setup.Dir = o.Dir
	require.NoError(t, setup.Run())

	r, err := Run(t.Context(), o)
	require.NoError(t, err)
	require.Zero(t, r.Failed)
	require.Empty(t, r.Warnings)
}

func TestCorrectProgramsPass(t *testing.T) {
	for name, c := range map[string]struct{ run, acked string }{
		"synced prefix from outside": {`echo new >../t; sync ../t; echo more >>../t; mv ../t f; sync .`, `[ "$(head -1 f)" = new ]`},
		"synced tree from outside": {`mkdir -p ../s/d; echo new >../s/d/t; mv ../s/d/t ../s/d/f; chmod 700 ../s
			sync ../s/d/f ../s/d ../s; mv ../s s; sync .`,
			`grep -q new s/d/f && [ "$(stat -c %a s)" = 700 ]`},
		"times of directories": {`mkdir a b c; : >a/f; echo x >b/f; : >c/f; sleep 0.02; rm a/f; mv b/f c/g
			stat -c %y a b c >times; sync times c/g a b c .`,
			`stat -c %y a b c | cmp - times && grep -q x c/g && [ -e c/f ]`},
	} {
		r, err := Run(t.Context(), saveConfig(t, enter+c.run+"; echo saved", enter+`[ ! -s "$TORNPAGE_ACKS" ] || { `+c.acked+`; }`))
		require.NoError(t, err, name)
		require.Zero(t, r.Failed, name)
		require.Empty(t, r.Warnings, name)
	}
}

// The earlier sync of an arriving file does not commit ext4's journal at its arrival.
func TestArrivalPersistsNothingElse(t *testing.T) {
	o := saveConfig(t, enter+`echo x >../t; sync ../t; mv config renamed; mv ../t f; echo saved`,
		enter+`[ ! -s "$TORNPAGE_ACKS" ] || [ -e renamed ]`)
	o.Model = crash.Ext4
	r, err := Run(t.Context(), o)
	require.NoError(t, err)
	require.Len(t, r.Findings, 1)
	require.Equal(t, crash.AckBeforeName, r.Findings[0].Mechanism)
}

func TestConfirmationNamesRepeatedSyncs(t *testing.T) {
	r, err := Run(t.Context(), saveConfig(t, enter+`for n in 1 2 3 4; do echo x >f$n; sync .; echo $n; done`,
		enter+`while read -r n; do [ -s f$n ] || exit 1; done <"$TORNPAGE_ACKS"`))
	require.NoError(t, err)
	require.Contains(t, r.Findings[0].Details(), "wherever such operations recur (4 calls, for f1, f2, f3 and 1 other file)")

	r = runInDir(t, `for n in 1 2; do echo new >tmp; mv tmp config; done`, oldOrNew)
	require.Contains(t, r.Findings[0].Details(), "(2 calls, for tmp)")
}

func TestProtocol(t *testing.T) {
	o := saveConfig(t, enter+`echo new >tmp; mv tmp config; echo early; sync config .; echo saved`, "")
	o.Protocol = true
	r, err := Run(t.Context(), o)
	require.NoError(t, err)
	require.Len(t, r.Protocol, 7)
	require.Equal(t, "mv[2]", r.Protocol[2].Process)
	require.Equal(t, []string{"unsynced: entries of directory . (since #1)", "unsynced: data of config (since #2)"},
		DescribeUnsynced(r.Protocol[3]))
	require.Equal(t, []string{"everything is synced"}, DescribeUnsynced(r.Protocol[6]))
	var html bytes.Buffer
	require.NoError(t, r.WriteHTML(&html, nil))
	require.Contains(t, html.String(), "unsynced: data of config")
}

func TestNoSilentPass(t *testing.T) {
	for warning, commands := range map[string][2]string{
		"relays the output":                        {enter + `{ echo new >tmp; sync tmp; mv tmp config; echo saved; sync .; } | tac | sed s/saved/ok/`, checkSave},
		"passes on an empty directory":             {safeSave, enter + "true"},
		"acknowledged nothing":                     {"echo banner; " + safeSave + " >&2", enter + oldOrNew},
		"cannot see the loss of acknowledged work": {safeSave, enter + oldOrNew},
		"with its syncs removed":                   {safeSave, enter + "test -e config"},
		"sees only some losses": {enter + `for n in 1 2 3 4; do : >f$n; sync .; echo $n; done`,
			enter + `[ -e f1 ] || [ ! -s "$TORNPAGE_ACKS" ]`},
	} {
		r, err := Run(t.Context(), saveConfig(t, commands[0], commands[1]))
		require.NoError(t, err)
		require.Zero(t, r.Failed)
		require.Contains(t, strings.Join(r.Warnings, "\n"), warning)
		require.Equal(t, "incomplete", Method(r.Models[0]))
	}
}

// The workload, every job and a replay see the directory at the same path.
func TestAbsolutePathsWork(t *testing.T) {
	const check = enter + `[ ! -e index ] || { read -r log <index; [ "$log" -ef log ]; }`
	r, err := Run(t.Context(), saveConfig(t, enter+`echo x >log; sync log .; echo "$PWD/log" >tmp; mv tmp index`, check))
	require.NoError(t, err)
	require.Len(t, r.Findings, 1)
	require.Equal(t, crash.NameBeforeData, r.Findings[0].Mechanism)
	require.NotContains(t, strings.Join(r.Warnings, "\n"), "one at a time")
	final := r.Findings[0].Image.Recording.Final()
	for dir, failed := range map[string]int{r.SeenAt: 0, "/etc/tornpage-crash-1/2/dir": 1} {
		again, err := Replay(t.Context(), crash.Label{Dir: crash.Name(dir)}, final, check, 0)
		require.NoError(t, err)
		require.Equal(t, failed, again.Failed)
	}
}

func TestWorkloadTimesOut(t *testing.T) {
	o := saveConfig(t, "sleep 1000", "true")
	o.RunTimeout = 10 * time.Millisecond
	_, err := Run(t.Context(), o)
	require.ErrorIs(t, err, ErrRunTimeout)
}

// The program ignores a short write, and has no frame pointers.
func TestShortWriteAndStack(t *testing.T) {
	testtier.FullOnly(t)
	program := filepath.Join(t.TempDir(), "store")
	require.NoError(t, os.WriteFile(program+".c", []byte(`#include <fcntl.h>
		#include <stdio.h>
		#include <unistd.h>
		__attribute__((noinline)) int save(int f) { return write(f, "new\n", 4) < 0 || fsync(f); }
		int main(void) { return save(open("tmp", O_CREAT | O_WRONLY, 0644)) || rename("tmp", "config"); }`), 0o644))
	if output, err := exec.Command("cc", "-O1", "-g", "-fomit-frame-pointer", "-o", program, program+".c").CombinedOutput(); err != nil {
		t.Skipf("needs a C compiler: %v: %s", err, output)
	}
	o := saveConfig(t, enter+program, enter+oldOrNew)
	o.Fault, _ = crash.ParseFault("write:short")
	r, err := Run(t.Context(), o)
	require.NoError(t, err)
	require.Len(t, r.Findings, 1)
	require.Equal(t, crash.IgnoredWriteError, r.Findings[0].Mechanism)
	require.Equal(t, []string{"save (store.c:4)", "main (store.c:5)"}, r.Findings[0].Steps[0].Stack)
}
