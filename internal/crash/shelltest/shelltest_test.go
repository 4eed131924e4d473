//go:build linux && (amd64 || arm64)

package shelltest

import (
	"bytes"
	"context"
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
	unsafeSave = `cd "$TORNPAGE_DIR"; echo new >tmp; mv tmp config; sync .; echo saved`
	safeSave   = `cd "$TORNPAGE_DIR"; echo new >tmp; sync tmp && mv tmp config && sync . && echo saved`
	checkSave  = `read -r text <"$TORNPAGE_DIR/config"
		[ "$text" = new ] || { [ "$text" = old ] && [ ! -s "$TORNPAGE_ACKS" ]; } || { echo "$TORNPAGE_DIR/config is wrong"; exit 1; }`
)

func options(dir, run, check string) Options {
	return Options{Dir: dir, Run: run, Check: check, Model: crash.POSIX, SectorSize: 512, Images: 100, Seed: 1, Jobs: 2,
		Stage: func(string, int) (step, done func()) { return func() {}, func() {} }, Warn: func(string) {}}
}

// saveConfig returns a test of a directory with the file "config".
func saveConfig(t *testing.T, run, check string) Options {
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "config"), []byte("old\n"), 0o644))
	return options(dir, run, check)
}

func TestFindingReplays(t *testing.T) {
	o := saveConfig(t, strings.ReplaceAll(unsafeSave, "tmp", "'<b>tmp'")+" # <script>", checkSave)
	r, err := Run(t.Context(), o)
	require.NoError(t, err)
	require.Len(t, r.Findings, 1)
	f := r.Findings[0]
	require.Equal(t, "$TORNPAGE_DIR/config is wrong", f.Message)
	require.Contains(t, f.Details(), "write of 4 bytes at offset 0 of <b>tmp (write)")
	require.Equal(t, r.Failed, f.Images)
	config, _ := os.ReadFile(filepath.Join(o.Dir, "config"))
	require.Equal(t, "old\n", string(config))

	var html, saved bytes.Buffer
	require.NoError(t, r.WriteHTML(&html, func(file string) string { return file }))
	require.Contains(t, html.String(), `class="sector-lost"`)
	require.NotRegexp(t, "<b>|<script", html.String())

	require.NoError(t, crash.EncodeCompressed(&saved, crash.Label{}, f.Image))
	label, img, err := crash.Decode(&saved)
	require.NoError(t, err)
	for check, failed := range map[string]int{checkSave: 1, "true": 0} {
		again, err := Replay(t.Context(), label, img, check, 0)
		require.NoError(t, err)
		require.Equal(t, failed, again.Failed)
	}
}

func TestSafeWorkloadPasses(t *testing.T) {
	o := saveConfig(t, safeSave, checkSave+`; rm -r "$TORNPAGE_DIR" "$TORNPAGE_ACKS"`)
	o.Fault, _ = crash.ParseFault("sync:EIO")
	r, err := Run(t.Context(), o)
	require.NoError(t, err)
	require.Empty(t, r.Findings)
	require.Equal(t, 2, r.Faults)
	require.True(t, r.Models[2].Exhaustive)
}

func TestVariants(t *testing.T) {
	testtier.FullOnly(t)
	for context, change := range map[string]func(*Options){
		"failed with EIO": func(o *Options) {
			o.Run = strings.Replace(safeSave, "sync tmp", "{ sync tmp || sync tmp; }", 1)
			o.Fault, _ = crash.ParseFault("sync:EIO")
		},
		"failed with ENOSPC": func(o *Options) { o.Fault, _ = crash.ParseFault("write:ENOSPC") },
		"second crash": func(o *Options) {
			o.Recover = `cd "$TORNPAGE_DIR"; text=$(cat config); echo "$text" >config; echo recovered`
		},
	} {
		o := saveConfig(t, safeSave, checkSave)
		change(&o)
		r, err := Run(t.Context(), o)
		require.NoError(t, err)
		require.NotEmpty(t, r.Findings, context)
		require.Contains(t, r.Findings[0].Context, context)
	}
}

func TestMisuse(t *testing.T) {
	for want, commands := range map[string][2]string{
		"undamaged directory, before the workload: signal SIGTERM":      {safeSave, "kill $$"},
		"undamaged directory, after the complete workload: exit code 1": {safeSave, `[ ! -s "$TORNPAGE_ACKS" ]`},
		"the workload failed with exit code 3\n    why":                 {"echo why >&2; exit 3", "true"},
		"the workload changed no file":                                  {"echo done", "true"},
	} {
		_, err := Run(t.Context(), saveConfig(t, commands[0], commands[1]))
		require.ErrorContains(t, err, want)
	}
}

// The third check waits for the fourth, which fails.
func TestChecksThatShareAFileRunOneAtATime(t *testing.T) {
	t.Setenv("SHARED", t.TempDir())
	o := saveConfig(t, safeSave, `test -d "$TORNPAGE_DIR/config"; cd "$SHARED"; for n in 1 2 3 4 5; do mkdir $n 2>/dev/null && break; done
		case $n in 3) until [ -d 4 ]; do sleep 0.01; done ;; 4) echo "port in use"; exit 1 ;; esac`)
	r, err := Run(t.Context(), o)
	require.NoError(t, err)
	require.Empty(t, r.Findings)
	require.Contains(t, r.Warnings[0], "(port in use), so they run one at a time")
}

func TestCheckTimesOut(t *testing.T) {
	o := saveConfig(t, safeSave, "sleep 1000")
	o.Timeout = 10 * time.Millisecond
	_, err := Run(t.Context(), o)
	require.ErrorContains(t, err, "a timeout after 10ms")
}

// startDaemon starts a process in a session of its own, which writes its ID to $PIDS.
const startDaemon = `pid=$(setsid sh -c 'echo $$; exec sleep 1000 >/dev/null' &); echo $pid >>"$PIDS"; `

func daemons(file string) (started, alive int) {
	text, _ := os.ReadFile(file)
	for _, pid := range strings.Fields(string(text)) {
		stat, _ := os.ReadFile(fmt.Sprintf("/proc/%s/stat", pid))
		if started++; len(stat) > 0 && !bytes.Contains(stat, []byte(") Z ")) {
			alive++
		}
	}
	return started, alive
}

// Nothing remains when the test is interrupted or killed, during the workload or a check.
func TestNothingIsLeftBehind(t *testing.T) {
	if dir := os.Getenv("TESTED_DIR"); dir != "" {
		Run(t.Context(), options(dir, os.Getenv("RUN"), os.Getenv("CHECK")))
		return
	}
	const hang, patience = startDaemon + "sleep 1000", time.Minute
	for _, c := range []struct {
		run, check string
		kill       bool
	}{{hang, "true", false}, {safeSave, hang, false}, {hang, "true", true}, {safeSave, hang, true}} {
		o, temp, pids := saveConfig(t, c.run, c.check), t.TempDir(), filepath.Join(t.TempDir(), "pids")
		t.Setenv("PIDS", pids)
		t.Setenv("TMPDIR", temp)
		ctx, cancel := context.WithCancel(t.Context())
		ended := make(chan error, 1)
		go func() {
			if c.kill {
				cmd := exec.CommandContext(ctx, os.Args[0], "-test.run=^"+t.Name()+"$")
				cmd.Env = append(os.Environ(), "TESTED_DIR="+o.Dir, "RUN="+c.run, "CHECK="+c.check)
				ended <- cmd.Run()
			} else {
				_, err := Run(ctx, o)
				ended <- err
			}
		}()
		require.Eventually(t, func() bool { started, _ := daemons(pids); return started > 0 }, patience, 5*time.Millisecond)
		cancel()
		require.Error(t, <-ended)
		require.Eventually(t, func() bool {
			_, alive := daemons(pids)
			files, _ := os.ReadDir(temp)
			return alive == 0 && len(files) == 0
		}, patience, 5*time.Millisecond)
	}
}
