//go:build linux && (amd64 || arm64)

package shelltest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"

	"tornpage/internal/crash"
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

// What a program promises.
const (
	eachCommit = "each commit" // it acknowledges every commit before it begins the next
	batches    = "batches"     // it acknowledges several commits at once
	atomicity  = "atomicity"   // it acknowledges nothing
)

// Flaws that leave every call in the program, but one in the wrong place or on the wrong file.
const (
	earlySync         = "sync before its change"
	lateSync          = "sync after what depends on it"
	ackBeforeWrite    = "ack before write"
	renameBeforeWrite = "rename before write"
	swappedWrites     = "index before data"
	staleSync         = "sync of a replaced file"
)

// program is a generated crash test, which testdata/store executes.
type program struct {
	protocol, method, route, mistake string
	flaw                             string // "" if the program is correct
	flawedFiles                      []string
	client                           string // of a socket: "single", "quit" or "pipeline"
	sideFile                         string // or "none"

	promise   string
	batchSize int  // commits per acknowledgement
	joinsAcks bool // it prints a batch with one call
	hasBuffer bool // the cause of an early sync is a write that waits in a buffer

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
		method:   pick(random, "write", "write", "large", "large", "mapping", "child", "outside"),
		route:    pick(random, "direct", "pipe", "file", "unix", "tcp"),
		mistake:  pick(random, exact, exact, exact, exact, exact, exact, exact, skipsMissing, ignoresFailure, readsSome, sharesFile, sharesPort),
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

	commits := p.choosePromise(random)
	for n := range commits {
		p.commits = append(p.commits, p.commit(n+1))
	}
	if random.IntN(3) > 0 {
		p.addFlaw(random)
	} else if p.promise == atomicity && random.IntN(2) == 0 {
		for i, steps := range p.commits { // the last sync serves only durability
			p.commits[i] = slices.Delete(steps, len(steps)-2, len(steps)-1)
		}
	}

	p.client = pick(random, "single", "quit", "pipeline")
	if p.client == "pipeline" && p.promise == batches { // nothing could show which lines each reply stands for
		p.client = "single"
	}
	p.addSideFile(random)
	return p
}

// choosePromise returns the number of commits.
func (p *program) choosePromise(random *rand.Rand) int {
	p.promise, p.batchSize = pick(random, eachCommit, eachCommit, batches, atomicity), 1
	switch p.promise {
	case batches:
		p.batchSize = 2 + random.IntN(2)
		p.joinsAcks = p.isServer() || random.IntN(2) == 0
		return 2 + random.IntN(3)
	case atomicity:
		p.route = "direct"
		if p.protocol == "append" { // only acknowledgements tell its check what to expect
			p.protocol = "replace"
		}
	}
	return 1 + random.IntN(3)
}

// endsBatch reports whether the commit at an index is the last of its batch.
func (p *program) endsBatch(i int) bool { return (i+1)%p.batchSize == 0 || i == len(p.commits)-1 }

// promises returns what the user has to declare. A single write just before the exit looks like a buffer.
func (p *program) promises() crash.Promises {
	looksBuffered := p.joinsAcks && !p.isServer() && p.batchSize >= len(p.commits)
	return crash.Promises{AtomicOnly: p.promise == atomicity, BatchedAcks: looksBuffered}
}

// addSideFile begins the commits with a change to one more file. Its missing sync can be the program's flaw.
func (p *program) addSideFile(random *rand.Rand) {
	p.sideFile = pick(random, "none", "none", logNamedData, startupFile, jobQueue, derivedFile)
	if p.promise == atomicity {
		p.sideFile = pick(random, "none", derivedFile)
	}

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
		"slots":   {"heap": "aaaaaaaa" + strings.Repeat("\x00", 4096+4*p.size)},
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
	var flawed []int
	for i := range p.commits {
		if p.endsBatch(i) { // otherwise a sync of the next commit could stand in
			flawed = append(flawed, i)
		}
	}
	if random.IntN(2) == 0 {
		flawed = []int{pick(random, flawed...)}
	}

	flaws := []string{"missing sync", earlySync, lateSync}
	if p.promise != atomicity {
		flaws = append(flaws, "missing sync", ackBeforeWrite)
	}
	switch p.protocol {
	case "replace":
		flaws = append(flaws, "in place", renameBeforeWrite)
	case "append":
		flaws = append(flaws, staleSync, staleSync)
	default:
		flaws = append(flaws, swappedWrites, swappedWrites)
	}
	p.flaw = pick(random, flaws...)
	p.hasBuffer = (p.flaw == earlySync || p.flaw == swappedWrites) && random.IntN(2) == 0
	if p.flaw == "in place" && p.size > 512 && random.IntN(2) == 0 {
		p.flaw = "overwrite" // without a truncation, so that only a torn write breaks it
	}

	choice := random.IntN(12)
	for _, i := range flawed {
		p.commits[i] = p.withFlaw(p.commits[i], choice)
	}
}

// withFlaw returns the steps of a commit with the program's flaw. choice selects a sync.
func (p *program) withFlaw(steps []string, choice int) []string {
	var syncs []int
	for k, step := range steps {
		if strings.HasPrefix(step, "sync") && (p.promise != atomicity || dependentStep(steps, k) < len(steps)-1) {
			syncs = append(syncs, k)
		}
	}
	sync := syncs[choice%len(syncs)]

	// These are the steps of the second table of protocol "replace".
	const create, write, rename = 5, 6, 8
	switch p.flaw {
	case "missing sync", earlySync, lateSync:
		p.flawedFiles = append(p.flawedFiles, strings.TrimSuffix(strings.Fields(steps[sync])[1], ".new"))
	case "overwrite", "in place", renameBeforeWrite:
		p.flawedFiles = []string{"orders"}
	case staleSync:
		p.flawedFiles = []string{"journal"}
	}

	switch p.flaw {
	case "missing sync":
		return slices.Delete(steps, sync, sync+1)
	case earlySync:
		return moveStep(steps, sync, persistedStep(steps, sync))
	case lateSync:
		return moveStep(steps, sync, dependentStep(steps, sync))
	case ackBeforeWrite:
		return moveStep(steps, len(steps)-1, 1)
	case renameBeforeWrite:
		return moveStep(steps, rename, write)
	case swappedWrites:
		return p.withLateData(steps)
	case staleSync:
		last := len(steps) - 1
		return slices.Replace(steps, last-2, last, "compact journal", steps[last-2], "sync-replaced journal")
	case "overwrite":
		return slices.Replace(steps, create, rename+1, withFile(steps[write], "orders.new", "orders"), "sync orders")
	}
	return slices.Replace(steps, create, rename+1, "create orders", withFile(steps[write], "orders.new", "orders"), "sync orders")
}

// withLateData moves the first write of a commit, and its sync, to just before the acknowledgement.
// If the write is late because of a buffer, the sync also stays where it was.
func (p *program) withLateData(steps []string) []string {
	write := slices.IndexFunc(steps, func(step string) bool { return strings.HasPrefix(step, "write") })
	steps = slices.Insert(slices.Clone(steps), len(steps)-1, steps[write], steps[write+1])
	if p.hasBuffer {
		return slices.Delete(steps, write, write+1)
	}
	return slices.Delete(steps, write, write+2)
}

// persistedStep returns the last change that a sync of a correct commit persists.
func persistedStep(steps []string, sync int) int {
	isOfDirectory := strings.HasSuffix(steps[sync], ".")
	for sync--; isOfDirectory && !hasAnyPrefix(steps[sync], "create", "rename"); {
		sync--
	}
	return sync
}

// dependentStep returns the first step that must wait for a sync of a correct commit.
func dependentStep(steps []string, sync int) int {
	return sync + slices.IndexFunc(steps[sync:], func(step string) bool { return hasAnyPrefix(step, "rename", "write index", "write heap 0 ", "ack") })
}

func hasAnyPrefix(step string, prefixes ...string) bool {
	return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(step, prefix) })
}

func (p *program) String() string {
	return fmt.Sprintf("protocol %s, promise %s, method %s, route %s, client %s, linger %s, side file %s, check %s, flaw %q\n%s",
		p.protocol, p.promise, p.method, p.route, p.client, p.linger, p.sideFile, p.mistake, p.flaw, p.steps())
}

// steps returns the program's text. A batch has the "begin" of its first commit, and the "ack" of its last.
func (p *program) steps() (text string) {
	separator := "\nack "
	if p.joinsAcks {
		separator = " "
	}

	for i, steps := range p.commits {
		for _, step := range steps {
			switch isAck := strings.HasPrefix(step, "ack"); {
			case isAck && p.promise != atomicity && p.endsBatch(i):
				text += "ack " + strings.Join(p.batchOf(i), separator) + "\n"
			case !isAck && (step != "begin" || i%p.batchSize == 0):
				text += step + "\n"
			}
		}
	}
	return text
}

// batchOf returns the numbers of the commits in the batch that ends at an index.
func (p *program) batchOf(last int) (numbers []string) {
	for i := last - last%p.batchSize; i <= last; i++ {
		numbers = append(numbers, strconv.Itoa(i+1))
	}
	return numbers
}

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

	var requests string
	for i := range p.commits {
		if p.endsBatch(i) {
			requests += fmt.Sprintf(`"$STORE" request %s 1 && printf '%%s\n' %s; `, p.route, strings.Join(p.batchOf(i), " "))
		}
	}
	return server + requests + "wait"
}

// hasExactCheck reports whether the check sees every damage, at least when it runs alone.
func (p *program) hasExactCheck() bool {
	return p.mistake == exact || p.mistake == sharesFile || p.mistake == sharesPort
}

func (p *program) isServer() bool { return p.route == "unix" || p.route == "tcp" }

func (p *program) isPipelined() bool { return p.client == "pipeline" && p.isServer() }

func (p *program) checkCommand() string {
	return fmt.Sprintf(`exec "$STORE" check %s %d %s %s %s`, p.protocol, p.size, p.mistake, p.records, p.sideFile)
}
