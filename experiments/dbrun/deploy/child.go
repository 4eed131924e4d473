package deploy

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"tornpage/engine/host"
	"tornpage/engine/host/oshost"
	"tornpage/experiments/dbrun/oracle"
	"tornpage/experiments/dbrun/osproc"
	"tornpage/experiments/harness/journal"
	"tornpage/faults"
	"tornpage/sim"
)

// What tells a program that it is a process of a deployment: the deployment's
// directory, and the process's name.
const (
	deployDirEnv  = "TORNPAGE_DEPLOY_DIR"
	deployHostEnv = "TORNPAGE_DEPLOY_HOST"
)

// The files of a deployment below its directory. A process has its own
// directory and disks beside them, a journal and a log for each boot.
const (
	deployPlan   = "plan"
	deployConfig = "deployment.json"
	deployBoard  = "board"
	journalEnd   = ".journal"
)

// RunChild runs this program as a process of a deployment, if it was started as one;
// see experiments.DeployChild.
func RunChild(sc Scenario) (handled bool, exitCode int) {
	dir, name := os.Getenv(deployDirEnv), os.Getenv(deployHostEnv)
	if dir == "" || name == "" {
		return false, 0
	}
	osproc.ExitWithParent()
	err := deployed(dir, name, sc)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
	}
	return true, oshost.ExitCode(err)
}

// deployed is one boot of one process of a deployment.
func deployed(dir, name string, sc Scenario) error {
	text, err := os.ReadFile(filepath.Join(dir, deployPlan))
	if err != nil {
		return err
	}
	p, err := faults.Parse(deployPlan, string(text))
	if err != nil {
		return err
	}
	cfg, err := oshost.Load(filepath.Join(dir, deployConfig))
	if err != nil {
		return err
	}
	b, err := openBoard(filepath.Join(dir, deployBoard))
	if err != nil {
		return err
	}
	defer func() { _ = b.close() }()
	boot, err := sc.deployedBoot(dir, name, p, b)
	if err != nil {
		return err
	}
	log := func(line string) { fmt.Fprintf(os.Stderr, "%v %s\n", b.now(), line) }
	proc, err := oshost.Start(cfg, name, oshost.Options{Log: log, Warn: log}, boot)
	if err != nil {
		return err
	}
	if end := proc.Wait(); end.Kind != oshost.Returned {
		return &oshost.Ended{Process: name, Boot: proc.Boot(), End: end}
	}
	return nil
}

// deployedBoot makes the boot function of a process, with what its earlier
// boots have left in their journals.
func (s Scenario) deployedBoot(dir, name string, p faults.Plan, b *board) (func(host.Machine), error) {
	x, err := s(p)
	if err != nil {
		return nil, err
	}
	x.RealQuiet = b.quiet
	session := b.words[boardSessions].Add(1)
	x.Recorder.Stamp, x.Recorder.Now = b.stamp, b.now
	// Values are unique in the whole deployment: each process has its range.
	x.Recorder.FirstID = session * valuesOfSession
	hosts := x.Config().Hosts
	i := slices.IndexFunc(hosts, func(h sim.Host) bool { return h.Name == name })
	if i < 0 {
		return nil, fmt.Errorf("scenario %s has no process %q", p.Scenario, name)
	}
	earlier, err := readJournals(dir, name, x.Observer)
	if err != nil {
		return nil, err
	}
	for _, c := range x.Clients {
		if c.Name == name {
			for _, a := range earlier {
				c.Done += len(a.hist.Ops)
			}
		}
	}
	x.Recorder.Journal, err = journal.Create(journalPath(dir, name, session))
	if err != nil {
		return nil, err
	}
	x.Recorder.Journal.OnCommit = func() { b.words[boardAnswered].Add(1) }
	return hosts[i].Boot, nil
}

// valuesOfSession is how many values a process may write in one boot. In
// decimal, so that a person reads off a value which boot wrote it.
const valuesOfSession = 1_000_000_000

func journalPath(dir, host string, session int64) string {
	return filepath.Join(dir, fmt.Sprintf("%s.%d%s", host, session, journalEnd))
}

// readJournals reads the journals of one process, or of all if host is empty,
// in the order in which the processes were started.
func readJournals(dir, host string, o *oracle.Observer) ([]*account, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	type file struct {
		name, host string
		session    int
	}
	var files []file
	for _, e := range entries {
		stem, ok := strings.CutSuffix(e.Name(), journalEnd)
		at := strings.LastIndexByte(stem, '.')
		if !ok || at < 0 || host != "" && stem[:at] != host {
			continue
		}
		n, err := strconv.Atoi(stem[at+1:])
		if err != nil {
			return nil, fmt.Errorf("journal %s: %w", e.Name(), err)
		}
		files = append(files, file{e.Name(), stem[:at], n})
	}
	slices.SortFunc(files, func(a, b file) int { return a.session - b.session })
	var accounts []*account
	for _, f := range files {
		a, err := readJournal(filepath.Join(dir, f.name), f.host, o)
		if err != nil {
			return nil, err
		}
		accounts = append(accounts, a)
	}
	return accounts, nil
}
