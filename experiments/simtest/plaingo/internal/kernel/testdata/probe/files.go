package main

import (
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime/debug"
	"time"

	"golang.org/x/sys/unix"
)

func list() {
	filepath.WalkDir(".", func(name string, d fs.DirEntry, err error) error {
		if !must(d, err).IsDir() {
			name += fmt.Sprintf(" %q", must(os.ReadFile(name)))
		}
		fmt.Println(name)
		return nil
	})
}

func files() {
	show("mkdir", os.MkdirAll("a/b", 0o700), os.Mkdir("a", 0o700), os.Mkdir("x/y", 0o700), os.Mkdir("empty", 0o700))
	show("create", os.WriteFile("a/b/f", []byte("one"), 0o600), os.WriteFile(`a/odd|>%2F\name`, []byte("two"), 0o600), os.WriteFile("a/b/f/g", nil, 0o600))
	show("open", second(os.Open("none")), second(os.OpenFile("a", os.O_RDWR, 0)), second(os.OpenFile("a/b/f", os.O_CREATE|os.O_EXCL, 0o600)), second(os.ReadFile("a")))
	show("link loop", os.Symlink("loop/", "loop"), second(os.Create("loop")), second(os.Open("loop")), os.Remove("loop"))
	show("remove", os.Remove("a"), unix.Rmdir("a/b/f"), unix.Unlink("a"), os.Remove("none"))
	show("rename", unix.Rename("a", "a/b/c"), unix.Rename("a/b/f", "empty"), unix.Rename("empty", "a"), unix.Rename("a/b", "empty"), os.Rename("a", "c"))
	f := must(os.OpenFile("empty/../empty/f", os.O_RDWR|os.O_APPEND, 0))
	show("append", second(f.WriteString("+")), must(f.Seek(-2, io.SeekEnd)), string(must(io.ReadAll(f))))
	show("replace", os.WriteFile("new", []byte("three"), 0o600), os.Rename("new", "empty/f"), second(f.Seek(0, 0)), string(must(io.ReadAll(f))), f.Sync())
	g := must(os.Create("g"))
	show("sparse", second(g.WriteAt([]byte("abcdef"), 3)), g.Truncate(8), unix.Fallocate(int(g.Fd()), 0, 0, 10), must(g.Stat()).Size())
	show("hole", unix.Fallocate(int(g.Fd()), unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_KEEP_SIZE, 4, 2), unix.Fallocate(int(g.Fd()), unix.FALLOC_FL_KEEP_SIZE, 0, 99))
	show("copy", must(io.Copy(must(os.Create("copy")), must(os.Open("g")))), second(must(os.Open("g")).WriteString("x")))
	for i := range 300 {
		os.WriteFile(fmt.Sprintf("c/%0100d", i), nil, 0o600)
	}
	show("many", len(must(os.ReadDir("c"))), os.Chdir("c"), filepath.Base(must(os.Getwd())), os.Chdir(".."))
	list()
	show("remove all", os.RemoveAll("c"), len(must(os.ReadDir("."))))
}

func locks() {
	a, b := must(os.Create("lock")), must(os.OpenFile("lock", os.O_RDWR, 0))
	flock := func(f *os.File, how int) error { return unix.Flock(int(f.Fd()), how) }
	const upgrade = unix.LOCK_EX | unix.LOCK_NB
	show("failed upgrade", flock(a, unix.LOCK_SH), flock(b, unix.LOCK_SH), flock(b, upgrade), flock(a, upgrade))
	show("flock", flock(a, unix.LOCK_SH), flock(b, unix.LOCK_SH|unix.LOCK_NB), flock(b, unix.LOCK_UN), flock(a, unix.LOCK_EX), flock(b, unix.LOCK_SH|unix.LOCK_NB))
	lock := func(f *os.File, kind int16, start, length int64) error {
		return unix.FcntlFlock(f.Fd(), unix.F_OFD_SETLK, &unix.Flock_t{Type: kind, Start: start, Len: length})
	}
	show("ranges", lock(a, unix.F_WRLCK, 0, 0), lock(b, unix.F_RDLCK, 5, 1), lock(a, unix.F_UNLCK, 5, 2), lock(b, unix.F_WRLCK, 5, 2), lock(b, unix.F_RDLCK, 7, 1))
	query := unix.Flock_t{Type: unix.F_RDLCK, Start: 9, Len: 1}
	unix.FcntlFlock(b.Fd(), unix.F_OFD_GETLK, &query)
	show("query", query.Type, query.Start, query.Len)
	time.AfterFunc(10*time.Millisecond, func() { show("closing"); a.Close() })
	show("after close", flock(b, unix.LOCK_EX), lock(b, unix.F_WRLCK, 0, 0))
}

func mapFile(f *os.File, protection, flags int) []byte {
	return must(unix.Mmap(int(f.Fd()), 0, 3*4096, protection, flags))
}

func mappings() {
	f := must(os.Create("mapped"))
	f.Truncate(3 * 4096)
	f.WriteAt([]byte("early"), 0)
	r, w := mapFile(f, unix.PROT_READ, unix.MAP_SHARED), mapFile(f, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
	private := mapFile(f, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE)
	f.WriteAt([]byte("write"), 5)
	copy(w[4094:], "store")
	copy(private, "mine")
	show("mapped", string(r[:10]), string(r[4094:4099]), string(private[:5]), string(must(os.ReadFile("mapped"))[4094:4099]))
	copy(w[4094:], "again")
	f.ReadAt(w[8192:8197], 0)
	show("sync", unix.Msync(w, unix.MS_SYNC), unix.Munmap(w), string(must(os.ReadFile("mapped"))[4094:4099]), string(must(os.ReadFile("mapped"))[8192:8197]))
	show("truncate", f.Truncate(2), f.Truncate(4096), r[:4])
	show("read-only file", second(unix.Mmap(int(must(os.Open("mapped")).Fd()), 0, 1, unix.PROT_WRITE, unix.MAP_SHARED)))
	debug.SetPanicOnFault(true)
	defer func() { show("store to a read-only mapping faults", recover() != nil) }()
	r[0] = 1
}

// crash makes some changes durable in its first boot, and lists what is left in its second.
func crash() {
	if _, err := os.Stat("synced"); err == nil {
		list()
		return
	}
	sync := func(names ...string) {
		for _, name := range names {
			must(0, must(os.Open(name)).Sync())
		}
	}
	os.Mkdir("synced.tmp", 0o700)
	os.Mkdir("other", 0o700)
	os.WriteFile("other/unsynced-name", nil, 0o600)
	os.WriteFile("synced.tmp/file", []byte("data"), 0o600)
	for _, name := range []string{"msync", "no-msync"} {
		os.WriteFile(name, []byte("old"), 0o600)
		sync(name)
	}
	os.Rename("synced.tmp", "synced")
	sync("other/unsynced-name", "synced/file", "synced", ".")
	for _, name := range []string{"msync", "no-msync"} {
		b := mapFile(must(os.OpenFile(name, os.O_RDWR, 0)), unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
		if copy(b, "new"); name == "msync" {
			unix.Msync(b, unix.MS_SYNC)
		}
	}
	time.Sleep(time.Hour)
}

func rawOpen() {
	assemblySyscall(unix.SYS_OPENAT, 0, addressOf(must(unix.ByteSliceFromString(os.Args[2]))), unix.O_CREAT, 0o600) // the path is absolute
}
