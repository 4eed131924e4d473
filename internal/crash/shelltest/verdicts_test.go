//go:build linux && (amd64 || arm64)

package shelltest

import (
	"fmt"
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
	overwrite   = `echo new 1<>config; `
	checkLines  = `while read -r n; do grep -aqx $n log || { echo "$n is lost"; exit 1; }; done <"$TORNPAGE_ACKS"`
	appendLines = `for n in 1 2 3; do echo $n >>log; sync log .; echo $n; done`
)

// runInDir tests commands that start in the tested directory. $WORK is a directory outside it.
func runInDir(t *testing.T, run, check string, change ...func(*Options)) *Report {
	prefix := "WORK='" + t.TempDir() + "'; " + enter
	o := saveConfig(t, prefix+run, prefix+check)
	for _, f := range change {
		f(&o)
	}

	r, err := Run(t.Context(), o)
	require.NoError(t, err)
	requireConsistentTable(t, r)
	return r
}

// A client gets an early reply, and then waits for the sync in another way.
func TestAcknowledgementFollowsWhatItsPrinterAwaited(t *testing.T) {
	testtier.FullOnly(t)
	for name, c := range map[string]struct{ announce, await string }{
		"second message": {`echo durable`, `read -r line`},
		"end of file":    {`:`, `cat >/dev/null`},
		"new file":       {`: >"$WORK/done"`, `until [ -e "$WORK/done" ]; do :; done`},
		"file size":      {`echo x >>"$WORK/flag"`, `until [ -s "$WORK/flag" ]; do :; done`},
		"file inside":    {`: >marker`, `until [ -e marker ]; do :; done`},
		"lock":           {`flock -u 9`, `flock "$WORK/flag" true`},
	} {
		t.Run(name, func(t *testing.T) {
			server := `{ flock 9; ` + overwrite + `echo accepted; sync config; ` + c.announce + `; } 9>"$WORK/flag"`
			r := runInDir(t, server+` | { read -r line; `+c.await+`; echo saved; }`, checkSave)
			require.Empty(t, describe(r.Findings))
		})
	}
}

func TestReplyBeforeSync(t *testing.T) {
	r := runInDir(t, `{ `+overwrite+`echo OK; sync config; } | { read -r line; sleep 0.1; echo saved; }`, checkSave)
	require.Len(t, r.Findings, 1)
	require.Equal(t, crash.AckBeforeData, r.Findings[0].Mechanism)
}

func requirePython(t *testing.T) {
	testtier.FullOnly(t)
	if _, err := exec.LookPath("python3"); err != nil {
		t.Skip("needs python3")
	}
}

// The client reads to the end of the connection, as curl does without a Content-Length.
func TestReplyBeforeSyncAndClose(t *testing.T) {
	requirePython(t)
	const program = `python3 -c '
import os, socket
client, server = socket.socketpair()
if os.fork() == 0:
    file = os.open("config", os.O_WRONLY)
    os.write(file, b"new\n")
    %s
    os._exit(0)
server.close()
client.makefile().read()
print("saved", flush=True)'`

	r := runInDir(t, fmt.Sprintf(program, `server.send(b"OK"); os.fsync(file)`), checkSave)
	require.Contains(t, strings.Join(r.Warnings, "\n"), "for the connection to close")

	r = runInDir(t, fmt.Sprintf(program, `os.fsync(file); server.send(b"OK")`), checkSave)
	require.Zero(t, r.Failed)
	require.Empty(t, r.Warnings)
}

// clientAndServer is a workload whose server appends each request to the log. Its arguments are
// the Python code that then replies, and that of the client.
const clientAndServer = `python3 -c '
import os, socket
client, server = socket.socketpair()
if os.fork() == 0:
    client.close()
    log = os.open("log", os.O_WRONLY | os.O_CREAT)
    os.fsync(os.open(".", 0))
    sync, reply = lambda: os.fsync(log), lambda: server.send(b"OK\n")
    for request in server.makefile("rb"):
        if request == b"QUIT\n": reply()
        elif request == b"SYNC\n": sync(); reply()
        else: os.write(log, request); %s
    os._exit(0)
replies = client.makefile()
def ask(*requests):
    client.send("".join("%%s\n" %% r for r in requests).encode())
    for _ in requests: replies.readline()
%s'`

func TestClientsThatAcknowledgeLate(t *testing.T) {
	requirePython(t)
	const (
		correct    = `sync(); reply()`
		early      = `reply(); sync()`
		firstEarly = `[f() for f in ((reply, sync) if request == b"1\n" else (sync, reply))]`
		pipeline   = `ask(1, 2, 3); print(1); print(2); print(3)`
	)
	for name, c := range map[string]struct{ server, client, warning string }{
		"QUIT":                       {correct, `ask(1); ask("QUIT"); print(1)`, ""},
		"QUIT after early reply":     {early, `ask(1); ask("QUIT"); print(1)`, "such as that to QUIT"},
		"pipelined QUIT":             {early, `ask(1, "QUIT"); print(1)`, "such as that to QUIT"},
		"requested sync":             {`reply()`, `ask(1); ask("SYNC"); print(1)`, ""},
		"pipeline":                   {correct, pipeline, ""},
		"pipeline in another order":  {correct, `ask(1, 2, 3); print(2); print(1); print(3)`, ""},
		"pipeline with early reply":  {firstEarly, pipeline, "may have replied to some before"},
		"early reply printed second": {firstEarly, `ask(1, 2, 3); print(2); print(1); print(3)`, "may have replied to some before"},
	} {
		t.Run(name, func(t *testing.T) {
			r := runInDir(t, fmt.Sprintf(clientAndServer, c.server, c.client), checkLines)
			require.Zero(t, r.Failed)
			if c.warning == "" {
				require.Empty(t, r.Warnings)
			}
			require.Contains(t, strings.Join(r.Warnings, "\n"), c.warning)
		})
	}

	t.Run("confirmation", func(t *testing.T) {
		r := runInDir(t, fmt.Sprintf(clientAndServer, early, pipeline), checkLines)
		require.Contains(t, describe(r.Findings), "tests only the last of their replies")
	})
}

func TestKillCutsLargeWriteShort(t *testing.T) {
	for _, model := range []crash.Model{crash.Kill, crash.POSIX} {
		r := runInDir(t, `dd if=/dev/zero bs=10000 count=1 status=none >>log`, `[ ! -s log ] || [ $(stat -c %s log) = 10000 ]`,
			func(o *Options) { o.Model = model })
		require.Len(t, r.Findings, 1)
		f := r.Findings[0]
		require.Equal(t, crash.TornWrite, f.Mechanism)
		require.Contains(t, f.Details(), "Killing the process is enough")
		require.Equal(t, f.Steps, saveAndLoad(t, f.Image).Explain().Steps)
	}
}

func TestNewTimeWithOldContent(t *testing.T) {
	r := runInDir(t, overwrite, `[ $(stat -c %Y config) = 1000 ] || grep -q new config`, func(o *Options) {
		require.NoError(t, os.Chtimes(filepath.Join(o.Dir, "config"), time.Time{}, time.Unix(1000, 0)))
	})
	require.Len(t, r.Findings, 1)
	require.Equal(t, crash.TimeBeforeData, r.Findings[0].Mechanism)
	require.Equal(t, crash.TimeBeforeData, saveAndLoad(t, r.Findings[0].Image).Explain().Mechanism)
}

func TestWarningsNameWhatTheCheckCannotSee(t *testing.T) {
	testtier.FullOnly(t)
	const twoFiles = `for n in 1 2 3; do echo $n >>log; echo $n >>table; echo $n >>debug.log; sync log .; echo $n; done`
	for want, commands := range map[string][2]string{
		"on the initial files together with": {`for n in 1 2; do echo $n >>log; sync log; echo $n; done`, `[ -e log ] || exit 0; ` + checkLines},
		"changes to table are lost":          {twoFiles, checkLines},
		"changes to blob are lost":           {`echo x >blob; ` + strings.Replace(appendLines, "do ", "do [ $n != 3 ] || echo y >blob; ", 1), checkLines},
		"/records outside":                   {`echo x >"$WORK/records"; ` + appendLines, checkLines},
		"/appended outside":                  {`for n in 1 2; do echo $n >>log; sync log .; echo $n >>"$WORK/appended"; echo $n; done`, checkLines},
		"without waiting for the process": {
			`{ ` + overwrite + `: >"$WORK/done"; sync config; } & until [ -e "$WORK/done" ]; do sleep 0.2; done; sleep 0.2; echo saved; wait`, checkSave},
		"/store.log outside": {`echo x >"$WORK/store.log"; ` + appendLines, `cat "$WORK/store.log"; ` + checkLines},
	} {
		r := runInDir(t, commands[0], commands[1])
		require.Zero(t, r.Failed)
		require.Contains(t, strings.Join(r.Warnings, "\n"), want)
		require.True(t, r.Incomplete)
	}
}

// Each workload changes one more file without a sync, and the check ignores that file.
func TestIgnoredFilesAreJudgedByTheirUse(t *testing.T) {
	testtier.FullOnly(t)
	for name, c := range map[string]struct{ start, commit, check, warning string }{
		"appended data":             {commit: `echo $n >>orders.log`, warning: "changes to orders.log are lost"},
		"replaced data":             {commit: `echo error $n >t; mv t orders.log`, warning: "changes to orders.log are lost"},
		"diagnostic log":            {commit: `echo 12:00:0$n stored >>orders.log`},
		"startup data":              {start: `echo x >schema`, warning: "changes to schema are lost"},
		"startup cache":             {start: `echo x >cache`, check: `echo y >cache`},
		"discarded cache":           {start: `echo x >cache`, check: `rm -f cache`},
		"rebuilt file":              {commit: `cp log copy`, check: `[ ! -e log ] || cp log copy`},
		"rebuilt only if missing":   {commit: `cp log copy`, check: `[ -e copy ] || [ ! -e log ] || cp log copy`, warning: "changes to copy are lost"},
		"replaced by an empty file": {commit: `cp log copy`, check: `: >copy`, warning: "changes to copy are lost"},
		"removal":                   {commit: `rm queue/$n`, warning: "removal of queue/1, queue/2 and queue/3 is undone"},
		"removal of a tree":         {commit: `[ $n != 2 ] || rm -r queue`, warning: "removal of queue is undone"},
		"synced removal":            {commit: `rm queue/$n; sync queue`},
		"repeated removal":          {commit: `rm queue/$n`, check: `rm -f queue/*`},
		"obsolete file": {commit: `echo $n >queue/1$n; sync queue/1$n queue; rm -f queue/1$((n-1))`,
			check: `n=$(tail -1 "$TORNPAGE_ACKS"); [ -z "$n" ] || grep -qs "[$n-9]" queue/1? || exit 1`},
	} {
		t.Run(name, func(t *testing.T) {
			run := c.start + "\nfor n in 1 2 3; do echo $n >>log; sync log .\n" + c.commit + "\necho $n; done"
			r := runInDir(t, run, c.check+"\n"+checkLines, func(o *Options) {
				setup := exec.Command("sh", "-c", "mkdir queue; touch queue/1 queue/2 queue/3")
				setup.Dir = o.Dir
				require.NoError(t, setup.Run())
			})

			require.Zero(t, r.Failed)
			if c.warning == "" {
				require.Empty(t, r.Warnings)
			}
			require.Contains(t, strings.Join(r.Warnings, "\n"), c.warning)
		})
	}
}

func TestUnneededFilesGetNoWarning(t *testing.T) {
	testtier.FullOnly(t)
	for _, commands := range [][2]string{
		{`echo started >"$WORK/server.log"; echo $$ >server.pid; echo x >debug.log; ` + appendLines, checkLines},
		{`for n in 1 2 3; do echo $n >>log; sync log .; echo $n >>table; echo $n; done`, `cat table >>log; ` + checkLines},
	} {
		require.Empty(t, runInDir(t, commands[0], commands[1]).Warnings)
	}
}

func TestMessageOf(t *testing.T) {
	for want, output := range map[string]string{
		"lost 3":                  "Error: handled\n    at f (a.js:1:1)\n  lost 2\nlost 3",
		"row 2":                   "missing:\n  row 1\n  row 2",
		"SyntaxError: bad JSON":   "db.js:3\n ^\nSyntaxError: bad JSON\n    at JSON.parse (<anonymous>)\n\nNode.js v20.0.0",
		"AssertionError [E]: not": "AssertionError [E]: not\n\n1 !== 2\n\n    at f (a.js:1:1) {\n  code: 'E'\n}\n\nNode.js v20.0.0",
		"panic: bad page":         "panic: bad page\n\ngoroutine 1 [running]:\nmain.main()\n\t/src/main.go:4 +0x25\nexit status 2",
		"KeyError: 'k'":           "Traceback (most recent call last):\n  File \"c.py\", line 1\nKeyError: 'k'",
		"Caused by: a.IOError: x": "Exception in thread \"main\" a.Error\n\tat A.main(A.java:3)\nCaused by: a.IOError: x\n\tat B.f(B.java:1)\n\t... 1 more",
		"bad checksum":            "thread 'main' panicked at src/main.rs:2:5:\nbad checksum\nnote: run with `RUST_BACKTRACE=1`",
		"c: Assertion failed.":    "c: Assertion failed.\nAborted (core dumped)",
		"":                        "",
	} {
		require.Equal(t, want, messageOf(output))
	}
}

func FuzzMessageOf(f *testing.F) {
	f.Add("panic: x\n\ngoroutine 1 [running]:\nmain.main()\n\t/src/main.go:4 +0x25\n")
	f.Fuzz(func(t *testing.T, output string) {
		message := messageOf(output)
		require.Contains(t, output, message)
		require.NotContains(t, message, "\n")
	})
}
