// Command toy is a server with the operations of every contract, for the tests of package plaingo.
// Its whole state is a list of changes, which it keeps in a log file. The flag -mode gives it a
// bug or a weaker promise, and -flaw a generated flaw.
package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"hash/crc32"
	"log"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"tornpage/experiments/simtest/internal/misbehave"
)

var (
	modes  = flag.String("mode", "", "comma-separated deviations from correct behaviour")
	leader = flag.String("follow", "", "copy the changes of this server")
)

func mode(name string) bool { return slices.Contains(strings.Split(*modes, ","), name) }

type change = misbehave.Change

type message struct {
	Keys, Values []string
	Old          string
	Revision     int
	Changes      []change
	Failed       bool
}

var (
	mu        sync.Mutex
	changes   []change // the revision of each is its index plus one
	compacted int
	leases    = map[string]time.Time{} // of the queue's messages
	file      *os.File
)

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// recoverLog reads the intact records and writes them again, because after a failed
// sync the page cache can hold records that the disk does not.
func recoverLog() {
	old, err := os.ReadFile("log")
	if err == nil || !os.IsNotExist(err) && !mode("ignore-read-error") {
		must(err)
		flawed.Restarted = true
	}
	file, err = os.Create("new")
	must(err)
	for line := range bytes.Lines(old) {
		sum, record, _ := bytes.Cut(line, []byte(" "))
		var batch []change
		if string(sum) != fmt.Sprint(crc32.ChecksumIEEE(record)) || json.Unmarshal(record, &batch) != nil {
			if mode("gap") {
				continue
			}
			if mode("wipe") {
				changes = nil
				must(file.Truncate(0))
				_, err = file.Seek(0, 0)
				must(err)
			}
			break
		}
		changes = append(changes, batch...)
		_, err = file.Write(line)
		must(err)
	}
	if !mode("unsynced-recovery") {
		must(file.Sync())
	}
	must(os.Rename("new", "log"))
	dir, err := os.Open(".")
	must(err)
	must(dir.Sync())
	log.Printf("recovered %d changes", len(changes))
}

// checkIdentity writes a file once, and refuses to run if it has changed.
func checkIdentity() {
	const identity = "a toy server"
	text, err := os.ReadFile("identity")
	if os.IsNotExist(err) {
		f, err := os.Create("identity.new")
		must(err)
		_, err = f.WriteString(identity)
		must(errors.Join(err, f.Sync(), f.Close()))
		must(os.Rename("identity.new", "identity"))
		return
	}
	must(err)
	if string(text) != identity {
		panic("the identity file is damaged")
	}
}

func commit(batch ...change) {
	if len(batch) > 0 && !mode("memory") && !tentative {
		record, _ := json.Marshal(batch)
		record = append(record, '\n')
		_, err := fmt.Fprintf(file, "%d %s", crc32.ChecksumIEEE(record), record)
		must(err)
		if mode("ignore-sync-error") {
			_ = file.Sync()
		} else if !mode("nosync") {
			must(file.Sync())
		}
	}
	changes = append(changes, batch...)
}

// yield lets other requests run in the middle of this one.
func yield() {
	mu.Unlock()
	time.Sleep(20 * time.Millisecond)
	mu.Lock()
}

func lookup(snapshot []change, key string) string {
	for _, c := range slices.Backward(snapshot) {
		if c.Key == key {
			return c.Value
		}
	}
	return ""
}

func history(key string) (values []string) {
	for _, c := range changes {
		if c.Key == key {
			values = append(values, c.Value)
		}
	}
	return values
}

// execute runs a transaction. An empty value is a read.
func execute(in message) (out message) {
	snapshot := slices.Clip(changes)
	var writes []change
	for i, key := range in.Keys {
		if mode("snapshot") || mode("committed") {
			yield()
		}
		if mode("committed") {
			snapshot = slices.Clip(changes)
		}
		if in.Values[i] == "" {
			out.Values = append(out.Values, lookup(append(snapshot, writes...), key))
		} else {
			writes = append(writes, change{Key: key, Value: in.Values[i]})
		}
	}
	if slices.ContainsFunc(writes, func(w change) bool { return lookup(changes[len(snapshot):], w.Key) != "" }) {
		return message{Failed: true}
	}
	commit(writes...)
	return out
}

func put(in message) message {
	var batch []change
	for i, key := range in.Keys {
		batch = append(batch, change{Key: key, Value: in.Values[i]})
	}
	if mode("split") && len(batch) > 1 {
		commit(batch[0])
		yield()
		batch = batch[1:]
	}
	commit(batch...)
	return message{Revision: len(changes)}
}

func remove(in message) message {
	switch {
	case lookup(changes, in.Keys[0]) == "":
		return message{}
	case mode("volatile-delete"):
		changes = append(changes, change{Key: in.Keys[0]})
	default:
		commit(change{Key: in.Keys[0]})
	}
	return message{Revision: len(changes)}
}

func compareAndSet(in message) message {
	if lookup(changes, in.Keys[0]) != in.Old {
		return message{Failed: true}
	}
	if mode("racy") {
		yield()
	}
	return put(in)
}

// add adds one to a counter and returns the result.
func add(in message) message {
	n, _ := strconv.Atoi(lookup(changes, in.Keys[0]))
	if mode("racy") {
		yield()
	}
	commit(change{Key: in.Keys[0], Value: strconv.Itoa(n + 1)})
	return message{Revision: n + 1}
}

func leaseTime() time.Duration {
	switch {
	case mode("endless-lease"):
		return 24 * time.Hour
	case mode("long-lease"):
		return time.Minute
	}
	return 500 * time.Millisecond
}

// receive leases a message of the queue, or with Old "pop" removes it.
func receive(in message) message {
	waiting, done := history("queue"), history("done")
	if mode("lifo") {
		slices.Reverse(waiting)
	}
	for _, m := range waiting {
		if i := slices.Index(done, m); i >= 0 {
			done[i] = "" // a second copy of the message is still waiting
			continue
		}
		if in.Old != "pop" && time.Since(leases[m]) < leaseTime() {
			continue
		}
		leases[m] = time.Now()
		if in.Old == "pop" || mode("early-ack") {
			commit(change{Key: "done", Value: m})
		}
		return message{Values: []string{m}}
	}
	return message{Values: []string{""}}
}

func ack(in message) message {
	if mode("cumulative-ack") {
		waiting := history("queue")
		for _, earlier := range waiting[:slices.Index(waiting, in.Old)] {
			if !slices.Contains(history("done"), earlier) {
				commit(change{Key: "done", Value: earlier})
			}
		}
	}
	if mode("volatile-delete") {
		changes = append(changes, change{Key: "done", Value: in.Old})
	} else {
		commit(change{Key: "done", Value: in.Old})
	}
	return message{}
}

func watch(in message) message {
	if in.Revision < compacted && !mode("silent-compaction") {
		return message{Failed: true, Revision: compacted}
	}
	first := min(max(in.Revision, compacted), len(changes))
	return message{Revision: first, Changes: slices.Clone(changes[first:])}
}

var operations = map[string]func(message) message{
	"execute": execute, "put": put, "delete": remove, "cas": compareAndSet, "add": add, "receive": receive, "ack": ack, "watch": watch,
	"history": func(in message) message { return message{Values: history(in.Keys[0])} },
	"maintain": func(message) message {
		flawed.Acted = true
		return message{}
	},
	"compact": func(message) message {
		compacted = len(changes)
		return message{}
	},
}

// follow copies the leader's changes into memory.
func follow() {
	client := http.Client{Timeout: 300 * time.Millisecond}
	for copied := 0; ; time.Sleep(100 * time.Millisecond) {
		var out message
		response, err := client.Post("http://"+*leader+"/watch", "", strings.NewReader(fmt.Sprintf(`{"Revision":%d}`, copied)))
		if err == nil {
			err = json.NewDecoder(response.Body).Decode(&out)
			response.Body.Close()
		}
		if err != nil && mode("no-retry") && len(changes) > 0 {
			return
		}
		if err == nil {
			mu.Lock()
			for _, c := range out.Changes {
				if !replicate(c) {
					break
				}
				copied++
			}
			mu.Unlock()
		}
	}
}

func main() {
	flag.Parse()
	flaw, err := misbehave.Parse(*flawFlag)
	must(err)
	flawed.Flaw = flaw
	recoverLog()
	if mode("strict") {
		checkIdentity()
	}
	if mode("new-format") && len(changes) > 0 {
		log.Fatal("the log has an unknown format")
	}
	if *leader != "" {
		go follow()
	}
	log.Fatal(http.ListenAndServe(":80", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var in message
		if err := json.NewDecoder(r.Body).Decode(&in); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		mu.Lock()
		out, what := handle(r.URL.Path[1:], in)
		mu.Unlock()
		switch what {
		case misbehave.Refuse:
			http.Error(w, "refused", http.StatusServiceUnavailable)
		case misbehave.Hang:
			time.Sleep(time.Hour)
		default:
			json.NewEncoder(w).Encode(out)
		}
	})))
}
