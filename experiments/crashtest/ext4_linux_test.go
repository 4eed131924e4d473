package crashtest_test

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/crashtest"
)

var ext4Scripts = flag.Int("ext4", 0, "compare the Ext4 model with a loop-mounted ext4 on this `many` random scripts; needs root")

// ext4Images lists scripts, with their setup, and an image that real ext4 produces from each.
var ext4Images = []struct{ setup, script, image string }{
	{"write a 0 2500 o", "write a 2500 2500 n", "{a=2500o1596_}"},
	{"write a 0 3 o", "write tmp 0 3 n; rename tmp a; sync .", "{a=3_}"},
	{"write a 0 16384 o", "write a 0 512 n; truncate a 8192", "{a=8192o}"},
	{"mkdir d; write tmp 0 3 n; write a 0 3 o", "rename tmp a; sync d", "{a=3n d/}"},
	{"write a 0 4000 o", "append a 0 600 n; osync a 0 600 x", "{a=600x3400o96n}"},
}

// modelImages returns the images of the Ext4 model after a script, whose steps may fail.
func modelImages(t *testing.T, setup, script string) (images []string, exhaustive bool) {
	r, err := crashtest.Record(crashtest.Test{
		Setup: func(fsys *crashtest.FS) error { return runScript(fsys, setup) },
		Workload: func(fsys *crashtest.FS) error {
			runScript(fsys, "sync .;"+script)
			return runScript(fsys, "ack")
		},
	})
	require.NoError(t, err)
	return finalImages(r, crashtest.Ext4)
}

func TestExt4ModelAllowsKnownImages(t *testing.T) {
	for _, c := range ext4Images {
		images, _ := modelImages(t, c.setup, c.script)
		require.Contains(t, images, c.image)
	}
}

// TestExt4ModelAgainstLoopDevice checks that the model allows what real ext4 leaves. A
// copy of a mounted loop device's file is the disk at a power failure. Run it as root:
//
//	unshare -m go test ./experiments/crashtest -run LoopDevice -v -ext4 100
func TestExt4ModelAgainstLoopDevice(t *testing.T) {
	if *ext4Scripts == 0 {
		t.Skip("needs -ext4 and root")
	}
	compared, damaged := 0, 0
	compare := func(setup, script string, commit bool) {
		images, exhaustive := modelImages(t, setup, script)
		if !exhaustive {
			return
		}
		running, afterCrash := crashExt4(t, setup, script, commit)
		require.Contains(t, images, afterCrash, "setup: %s\nscript: %s", setup, script)
		if compared++; afterCrash != running {
			damaged++
		}
	}
	for _, c := range ext4Images {
		compare(c.setup, c.script, !strings.Contains(c.script, "sync"))
	}
	steps := stepGenerator("sync", "sync .", "osync")
	for i := range *ext4Scripts {
		var script []string
		for k := range 2 + i%4 {
			script = append(script, strings.TrimSpace(steps.Example(10*i+k)))
		}
		compare("mkdir d; write a 0 300 o; write b 0 4000 o", strings.Join(script, "; "), i%3 > 0)
	}
	t.Logf("the model allows all %d images, of which %d lost something", compared, damaged)
}

// crashExt4 runs a script on a new file system, and returns its files before and after a
// power failure. If commit is set, the journal commits first, as it does every 5 s.
func crashExt4(t *testing.T, setup, script string, commit bool) (running, afterCrash string) {
	scratch := t.TempDir()
	defer os.RemoveAll(scratch)
	shell := func(command string) {
		cmd := exec.Command("sh", "-ec", command)
		cmd.Dir = scratch
		output, err := cmd.CombinedOutput()
		require.NoError(t, err, "%s: %s", command, output)
	}
	tested := filepath.Join(scratch, "mnt", "tested")
	mounted := func(image string, use func()) {
		shell(fmt.Sprintf("mount -o loop %s mnt", image))
		defer shell("umount mnt")
		use()
	}
	shell("mkdir mnt; truncate -s 16M disk; mkfs.ext4 -qF -b 4096 disk")
	mounted("disk", func() {
		shell("mkdir mnt/tested")
		root, err := os.OpenRoot(tested)
		require.NoError(t, err)
		defer root.Close()
		require.NoError(t, runRealScript(root, setup))
		shell("sync -f mnt")
		if runRealScript(root, script); commit {
			shell("echo x >mnt/other; sync mnt/other")
		}
		shell("cp disk copy")
		running = dump(root.FS())
	})
	mounted("copy", func() { afterCrash = dump(os.DirFS(tested)) })
	return running, afterCrash
}

func runRealScript(root *os.Root, script string) (err error) {
	for line := range strings.SplitSeq(script, ";") {
		if step := strings.Fields(line); step[0] != "sync" {
			err = errors.Join(err, runStep(root, step))
		} else if f, openErr := root.Open(step[1]); openErr == nil {
			err = errors.Join(err, f.Sync(), f.Close())
		}
	}
	return err
}
