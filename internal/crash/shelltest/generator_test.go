//go:build linux && (amd64 || arm64)

package shelltest

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Common mistakes of a check. testdata/store implements them.
const (
	exact          = "exact"
	skipsMissing   = "skips-missing"   // passes if a file does not exist
	ignoresFailure = "ignores-failure" // passes if a file cannot be parsed
	readsSome      = "reads-some"      // never opens the record files, the second table or the side file
	sharesFile     = "shares-file"     // copies each file to one scratch file
	sharesPort     = "shares-port"     // listens on one address
)

// Files that a program can keep besides those of its protocol. testdata/store checks them.
const (
	logNamedData = "orders.log" // each commit appends to it
	startupFile  = "schema"     // only the first commit writes it
	jobQueue     = "queue"      // each commit removes a file from it
	derivedFile  = "summary"    // it is never synced, and the check rebuilds it
)

// program is a generated crash test, which testdata/store executes.
type program struct {
	protocol, method, route, mistake string
	flaw                             string // "" if the program is correct
	flawedFiles                      []string
	client                           string // of a socket: "single", "quit" or "pipeline"
	sideFile                         string // or "none"

	size    int        // of a record, in bytes
	records string     // the prefix of the record files' names
	linger  string     // how long a client takes to exit
	commits [][]string // the steps of each
}

func pick[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }

// generate draws a program. work is a directory outside the tested one.
func generate(seed uint64, work string) *program {
	random := rand.New(rand.NewPCG(seed, 0))
	p := &program{
		protocol: pick(random, "append", "replace", "index", "slots"),
		method:   pick(random, "write", "large", "mapping", "child", "outside"),
		route:    pick(random, "direct", "pipe", "file", "unix", "tcp"),
		mistake:  pick(random, exact, exact, exact, skipsMissing, ignoresFailure, readsSome, sharesFile, sharesPort),
		linger:   pick(random, "0s", "30ms"),
		size:     pick(random, 40, 700),
		records:  "record",
	}
	switch p.method {
	case "large":
		p.size = 5000 + random.IntN(5000)
	case "outside":
		p.protocol, p.records = "index", work+"/records/record"
	}

	for n := range 1 + random.IntN(3) {
		p.commits = append(p.commits, p.commit(n+1))
	}
	if random.IntN(3) > 0 {
		p.addFlaw(random)
	}

	p.client = pick(random, "single", "quit", "pipeline")
	p.addSideFile(random)
	return p
}

// addSideFile begins the commits with a change to one more file. Its missing sync can be the program's flaw.
func (p *program) addSideFile(random *rand.Rand) {
	p.sideFile = pick(random, "none", "none", logNamedData, startupFile, jobQueue, derivedFile)
	isFlawed := p.flaw == "" && p.sideFile != "none" && p.sideFile != derivedFile && random.IntN(2) == 0
	if isFlawed {
		p.flaw, p.mistake = "unsynced side file", pick(random, p.mistake, readsSome)
		p.flawedFiles = []string{p.sideFile, jobQueue + "/job1"}
	}

	for i := range p.commits {
		var steps []string
		switch n := i + 1; {
		case p.sideFile == logNamedData, p.sideFile == startupFile && n == 1:
			steps = []string{fmt.Sprint("write ", p.sideFile, " ", i, " 1 ", n, " write")}
		case p.sideFile == derivedFile:
			steps = []string{fmt.Sprint("write ", p.sideFile, " 0 1 ", n, " write")}
		case p.sideFile == jobQueue:
			steps = []string{fmt.Sprint("remove ", jobQueue, "/job", n)}
		}

		if steps != nil && p.sideFile != derivedFile && !isFlawed {
			steps = append(steps, "sync "+p.sideFile)
		}
		p.commits[i] = slices.Insert(slices.Clone(p.commits[i]), 1, steps...)
	}
}

func (p *program) write(file string, offset, size, n int) string {
	return fmt.Sprint("write ", file, " ", offset, " ", size, " ", n, " ", p.method)
}

// commit returns the correct steps of commit n. Each of its syncs is necessary.
func (p *program) commit(n int) []string {
	steps := []string{"begin"}
	switch p.protocol {
	case "append":
		if n == 1 {
			steps = append(steps, "create journal", "sync .")
		}
		steps = append(steps, p.write("journal", (n-1)*p.size, p.size, n), "sync journal")
	case "replace":
		for _, table := range []string{"accounts", "orders"} {
			next := table + ".new"
			steps = append(steps, "create "+next, p.write(next, 0, p.size, n), "sync "+next, "rename "+next+" "+table)
		}
		steps = append(steps, "sync .")
	case "index":
		record := p.records + strconv.Itoa(n)
		parent := strings.TrimSuffix(p.records, "record") + "."
		steps = append(steps, "create "+record, p.write(record, 0, p.size, n), "sync "+record, "sync "+parent,
			p.write("index", 0, 1, n), "sync index")
	case "slots":
		steps = append(steps, p.write("heap", 4096+(n-1)*p.size, p.size, n), "sync heap", p.write("heap", 0, 8, n), "sync heap")
	}
	return append(steps, "ack "+strconv.Itoa(n))
}

// initialFiles returns the names and contents of the files before the workload.
func (p *program) initialFiles() map[string]string {
	record := strings.Repeat("a", p.size)
	files := map[string]map[string]string{
		"append":  {},
		"replace": {"accounts": record, "orders": record},
		"index":   {"index": "a"},
		"slots":   {"heap": "aaaaaaaa" + strings.Repeat("\x00", 4096+3*p.size)},
	}[p.protocol]

	switch p.sideFile {
	case jobQueue:
		for i := range p.commits {
			files[fmt.Sprint(jobQueue, "/job", i+1)] = "job"
		}
	case logNamedData, startupFile, derivedFile:
		files[p.sideFile] = ""
	}
	return files
}

// addFlaw changes one commit, or all of them, so that a crash can break the protocol.
func (p *program) addFlaw(random *rand.Rand) {
	flawed := p.commits
	if random.IntN(2) == 0 {
		flawed = flawed[random.IntN(len(flawed)):][:1]
	}

	p.flaw = pick(random, "missing sync", "missing sync", "ack before sync", "ack before write", "in place")
	if p.flaw == "in place" && p.protocol != "replace" {
		p.flaw = "ack before sync"
	}

	if p.flaw == "in place" && p.size > 512 && random.IntN(2) == 0 {
		p.flaw = "overwrite" // without a truncation, so that only a torn write breaks it
	}

	choice := random.IntN(6)
	for i, steps := range flawed {
		last := len(steps) - 1
		switch p.flaw {
		case "missing sync":
			var syncs []int
			for k, step := range steps {
				if strings.HasPrefix(step, "sync") {
					syncs = append(syncs, k)
				}
			}
			k := syncs[choice%len(syncs)]
			p.flawedFiles = append(p.flawedFiles, strings.TrimSuffix(strings.Fields(steps[k])[1], ".new"))
			flawed[i] = slices.Delete(steps, k, k+1)
		case "ack before sync":
			steps[last-1], steps[last] = steps[last], steps[last-1]
		case "ack before write":
			flawed[i] = slices.Insert(slices.Clone(steps[:last]), 1, steps[last])
		case "overwrite":
			p.flawedFiles = []string{"orders"}
			flawed[i] = slices.Replace(steps, 5, 9, strings.Replace(steps[6], ".new", "", 1), "sync orders")
		case "in place":
			steps[5], steps[6], steps[7] = "create orders", strings.Replace(steps[6], ".new", "", 1), "sync orders"
			p.flawedFiles = []string{"orders"}
			flawed[i] = slices.Delete(steps, 8, 9)
		}
	}
}

func (p *program) String() string {
	return fmt.Sprintf("protocol %s, method %s, route %s, client %s, linger %s, side file %s, check %s, flaw %q\n%s",
		p.protocol, p.method, p.route, p.client, p.linger, p.sideFile, p.mistake, p.flaw, p.steps())
}

func (p *program) steps() string { return strings.Join(slices.Concat(p.commits...), "\n") + "\n" }

// runCommand returns the workload. $STORE is the executable.
func (p *program) runCommand() string {
	switch p.route {
	case "direct":
		return `"$STORE" run`
	case "pipe":
		return `"$STORE" run | { sleep ` + strings.Replace(p.linger, "30ms", "0.03", 1) + `; cat; }`
	case "file":
		return fmt.Sprintf(`: >"$WORK/replies"; "$STORE" run >>"$WORK/replies" &
			exec 3<"$WORK/replies"; n=0
			while [ $n != %d ]; do if read -r line <&3; then echo "$line"; n=$((n+1)); else sleep 0.01; fi; done; wait`, len(p.commits))
	}

	server := fmt.Sprintf(`export CLIENT=%s LINGER=%s; "$STORE" serve %s & `, p.client, p.linger, p.route)
	if p.client == "pipeline" {
		return server + fmt.Sprintf(`"$STORE" request %s %d && seq %[2]d; wait`, p.route, len(p.commits))
	}
	return server + fmt.Sprintf(`for n in $(seq %d); do "$STORE" request %s 1 && echo $n; done; wait`, len(p.commits), p.route)
}

func (p *program) isPipelined() bool {
	return p.client == "pipeline" && (p.route == "unix" || p.route == "tcp")
}

func (p *program) checkCommand() string {
	return fmt.Sprintf(`exec "$STORE" check %s %d %s %s %s`, p.protocol, p.size, p.mistake, p.records, p.sideFile)
}

var (
	fixSyntax = regexp.MustCompile(`^fsync (.*) before the (?:(acknowledgement) .*|(rename) of (\S+) to \S+|` +
		`(write) of .* at offset (\d+) of (\S+)|(?:creation|truncation) of (\S+).*)$`)
	digits = regexp.MustCompile(`\d+$`)
)

// applyFix adds the sync that a report suggests to every commit. It returns false if it finds no such place.
func (p *program) applyFix(fix string) (isApplied bool) {
	m := fixSyntax.FindStringSubmatch(fix)
	if m == nil {
		return false
	}

	for i, steps := range p.commits {
		inCommit := func(file string) string { return digits.ReplaceAllString(file, strconv.Itoa(i+1)) }
		prefix := "create " + inCommit(m[8])
		switch {
		case m[2] != "":
			prefix = "ack"
		case m[3] != "":
			prefix = "rename " + m[4]
		case m[5] != "" && m[6] == "0":
			prefix = "write " + inCommit(m[7]) + " 0"
		case m[5] != "":
			prefix = "write " + inCommit(m[7])
		}

		target := inCommit(strings.NewReplacer("the top directory", ".", "the directory ", "").Replace(m[1]))
		if k := slices.IndexFunc(steps, func(step string) bool { return strings.HasPrefix(step, prefix) }); k >= 0 {
			p.commits[i], isApplied = slices.Insert(steps, k, "sync "+target), true
		}
	}
	return isApplied
}
