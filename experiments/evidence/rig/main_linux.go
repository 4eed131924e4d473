package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"syscall"

	"golang.org/x/sync/errgroup"

	"tornpage/experiments/evidence/fidelity/rig/rigcase"
)

const usage = `Usage: rig [-bindir DIR] [-watch COMMAND] 'KEY=VALUE ...' ... >>results.jsonl

Measures real PostgreSQL or MariaDB on emulated disks. Each argument is one case.
All cases run at once, so keep their rates low. The keys and their defaults are:

  server=postgres   or mariadb
  workload=tpcb     or sysbench (oltp_write_only)
  sql=none          or a directory with init.sql and the pgbench script run.sql
  rows=1000000  clients=8  seconds=90
  warmup=0          seconds of load before the measurement
  rate=0            transactions per second that the clients offer; 0: no limit
  crash=off         on: then crash PostgreSQL, and time its recovery from a cold cache
  disks=shared      or separate, for WAL on a second disk of the same kind
  fs=ext4           or btrfs
  sync_ms=8  mbps=2.5  iops=250
  standby_rtt_ms=0  round trip to a synchronous standby; 0: none
  replay=off        on: measure the replay of an asynchronous standby; only its
                    disk is limited
  cache_mb=32       with replay=on: the page cache of the standby's tables, in MiB
  read_ms=0         with replay=on: the latency of a read

Any other key is a parameter of the server. To compare studies with the results:

  tornpage experiment rig --set results=results.jsonl

`

func main() {
	log.SetFlags(0)
	log.SetPrefix("rig: ")
	if len(os.Args) > 1 && os.Args[1] == emulateCommand {
		if err := emulate(os.Args[2:]); err != nil {
			log.Fatal(err)
		}
		return
	}
	bindir := flag.String("bindir", defaultBindir(), "`DIR` with the programs of PostgreSQL 15 or 16")
	watch := flag.String("watch", "", "shell `COMMAND` to run while each PostgreSQL is measured, with PGPORT and its number in CASE")
	flag.IntVar(&firstPort, "port", 0, "give the servers the ports from `N` upwards, instead of any free ones")
	flag.Usage = func() {
		fmt.Fprint(os.Stderr, usage)
		flag.PrintDefaults()
	}
	flag.Parse()
	if flag.NArg() == 0 {
		flag.Usage()
		os.Exit(2)
	}
	// The handler stays installed, so that a second Ctrl-C or a closed pipe cannot end the cleanup.
	ctx, _ := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGQUIT)
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
	if err := measureAll(ctx, flag.Args(), *bindir, *watch); err != nil {
		log.Fatal(err)
	}
}

func defaultBindir() string {
	dirs, _ := filepath.Glob("/usr/lib/postgresql/1[56]/bin")
	return append(dirs, "/usr/lib/postgresql/15/bin")[0]
}

// measureAll prepares the cases one after the other, and then measures them at once.
func measureAll(ctx context.Context, texts []string, bindir, watch string) (err error) {
	var cases []rigcase.Case
	for _, text := range texts {
		c, err := rigcase.Parse(text)
		if err != nil {
			return err
		}
		cases = append(cases, c)
	}
	bindir, err = filepath.Abs(bindir)
	if err != nil {
		return err
	}
	if err := checkMachine(cases, bindir); err != nil {
		return err
	}
	var undo cleanup
	defer func() {
		if ctx.Err() != nil {
			log.Print("stopping the servers and removing their disks")
			err = errors.New("interrupted")
		}
		err = errors.Join(err, undo.unwind())
	}()
	var trials []*trial
	for i, c := range cases {
		log.Printf("loading case %d of %d", i+1, len(cases))
		t, err := prepare(ctx, c, bindir, &undo)
		if err != nil {
			return fmt.Errorf("case %q: %w", c.Text, err)
		}
		t.number, t.watch = i+1, watch
		trials = append(trials, t)
	}
	return measureTogether(ctx, trials)
}

func measureTogether(ctx context.Context, trials []*trial) error {
	longest := slices.MaxFunc(trials, func(a, b *trial) int { return a.Seconds - b.Seconds })
	log.Printf("measuring for %d s", longest.Seconds)
	// A failed case does not stop the others, whose results are still printed.
	var group errgroup.Group
	results := make([]*rigcase.Result, len(trials))
	for i, t := range trials {
		group.Go(func() (err error) {
			results[i], err = t.measure(ctx)
			if err != nil {
				return fmt.Errorf("case %q: %w", t.Text, err)
			}
			return nil
		})
	}
	err := group.Wait()
	for _, r := range results {
		if r == nil {
			continue
		}
		if r.IdleCores < rigcase.MinIdleCores {
			log.Printf("warning: only %.1f cores were idle in case %q, so waits for a CPU distort it", r.IdleCores, r.Case)
		}
		err = errors.Join(err, json.NewEncoder(os.Stdout).Encode(r))
	}
	return err
}

// checkMachine reports what is missing before anything is started.
func checkMachine(cases []rigcase.Case, bindir string) error {
	if os.Geteuid() != 0 {
		return errors.New("only root can attach loop devices and mount file systems; run the rig with sudo")
	}
	for _, device := range []string{"/dev/fuse", "/dev/loop-control"} {
		if _, err := os.Stat(device); err != nil {
			return fmt.Errorf("%w; load the kernel modules fuse and loop, or run outside of a container", err)
		}
	}
	type need struct{ program, debianPackage string }
	needs := []need{{"losetup", "mount"}, {"mkfs.ext4", "e2fsprogs"}}
	for _, c := range cases {
		if c.FileSystem == rigcase.Btrfs {
			needs = append(needs, need{"mkfs.btrfs", "btrfs-progs"})
		}
		if c.Workload == rigcase.Sysbench {
			needs = append(needs, need{"sysbench", "sysbench"})
		}
		if c.Server == rigcase.MariaDB {
			needs = append(needs, need{"mariadbd", "mariadb-server"})
		} else {
			needs = append(needs, need{filepath.Join(bindir, "pgbench"), "postgresql-15, or set -bindir"})
		}
	}
	for _, n := range needs {
		if _, err := exec.LookPath(n.program); err != nil {
			return fmt.Errorf("%s was not found; install the package %s", n.program, n.debianPackage)
		}
	}
	return nil
}
