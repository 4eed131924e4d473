// Command hashicorpraft is a replicated key-value server of the usual kind: hashicorp/raft
// over TCP, a log in bbolt, snapshots in files and an HTTP API. It knows nothing of the simulator.
package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
)

var (
	peers      = flag.String("peers", "localhost", "host names of all servers, separated by commas")
	localReads = flag.Bool("localreads", false, "answer reads without going through the log")
	pipeline   = flag.Bool("pipeline", false, "send entries before the previous ones are acknowledged, as raft does by default")
)

// command reads a key, and first writes it if Value is not empty.
type command struct{ Key, Value string }

// store is the state machine.
type store struct{ values sync.Map }

func (s *store) Apply(entry *raft.Log) any {
	var c command
	check(json.Unmarshal(entry.Data, &c))
	if c.Value != "" {
		s.values.Store(c.Key, c.Value)
	}
	return s.get(c.Key)
}

func (s *store) get(key string) string {
	value, _ := s.values.Load(key)
	text, _ := value.(string)
	return text
}

func (s *store) Snapshot() (raft.FSMSnapshot, error) {
	values := snapshot{}
	for key, value := range s.values.Range {
		values[key.(string)] = value.(string)
	}
	return values, nil
}

func (s *store) Restore(r io.ReadCloser) error {
	var values snapshot
	if err := json.NewDecoder(r).Decode(&values); err != nil {
		return err
	}
	s.values.Clear()
	for key, value := range values {
		s.values.Store(key, value)
	}
	return nil
}

type snapshot map[string]string

func (s snapshot) Persist(sink raft.SnapshotSink) error {
	if err := json.NewEncoder(sink).Encode(s); err != nil {
		return err
	}
	return sink.Close()
}

func (snapshot) Release() {}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// openLog opens the bbolt file. A new one is prepared under another name, because bbolt
// cannot open a file whose first write was torn, and raft cannot finish half a bootstrap.
func openLog(config *raft.Config, snapshots raft.SnapshotStore, transport raft.Transport) *raftboltdb.BoltStore {
	const name = "raft.db"
	if _, err := os.Stat(name); os.IsNotExist(err) {
		temporary := name + ".new"
		check(os.RemoveAll(temporary))
		db, err := raftboltdb.NewBoltStore(temporary)
		check(err)
		var members raft.Configuration
		for peer := range strings.SplitSeq(*peers, ",") {
			members.Servers = append(members.Servers, raft.Server{ID: raft.ServerID(peer), Address: raft.ServerAddress(peer + ":7000")})
		}
		check(raft.BootstrapCluster(config, db, db, snapshots, transport, members))
		check(db.Close())
		check(os.Rename(temporary, name))
	}
	dir, err := os.Open(".")
	check(err)
	check(dir.Sync())
	db, err := raftboltdb.NewBoltStore(name)
	check(err)
	return db
}

func main() {
	flag.Parse()
	name, err := os.Hostname()
	check(err)
	address, err := net.ResolveTCPAddr("tcp", name+":7000")
	check(err)
	network := &raft.NetworkTransportConfig{MaxPool: 3, Timeout: time.Second}
	if !*pipeline { // a pipeline can deadlock when a follower rejects entries: https://github.com/hashicorp/raft/issues/612
		network.MaxRPCsInFlight = 1
	}
	transport, err := raft.NewTCPTransportWithConfig(address.String(), address, network)
	check(err)
	snapshots, err := raft.NewFileSnapshotStore(".", 2, os.Stderr)
	check(err)
	config := raft.DefaultConfig()
	config.LocalID, config.LogLevel = raft.ServerID(name), "INFO"
	config.HeartbeatTimeout, config.ElectionTimeout, config.LeaderLeaseTimeout = 300*time.Millisecond, 300*time.Millisecond, 200*time.Millisecond
	config.SnapshotInterval, config.SnapshotThreshold, config.TrailingLogs = time.Second, 40, 20
	db, state := openLog(config, snapshots, transport), &store{}
	node, err := raft.NewRaft(config, state, db, db, snapshots, transport)
	check(err)

	http.HandleFunc("GET /local/{key}", func(w http.ResponseWriter, r *http.Request) { fmt.Fprint(w, state.get(r.PathValue("key"))) })
	http.HandleFunc("/{key}", func(w http.ResponseWriter, r *http.Request) {
		if leader, id := node.LeaderWithID(); leader == "" {
			http.Error(w, "no leader", http.StatusServiceUnavailable)
			return
		} else if *localReads && r.Method == http.MethodGet {
			fmt.Fprint(w, state.get(r.PathValue("key")))
			return
		} else if id != config.LocalID {
			http.Redirect(w, r, fmt.Sprintf("http://%s:8080%s", id, r.URL), http.StatusTemporaryRedirect)
			return
		}
		entry, _ := json.Marshal(command{r.PathValue("key"), r.FormValue("value")})
		if result := node.Apply(entry, time.Second); result.Error() != nil {
			http.Error(w, result.Error().Error(), http.StatusInternalServerError)
		} else {
			fmt.Fprint(w, result.Response())
		}
	})
	log.Fatal(http.ListenAndServe(":8080", nil))
}
