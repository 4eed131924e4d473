//go:build linux && (amd64 || arm64)

package searchbench

// Do not read this file or the folder heldout if you work on the search.

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"time"

	"tornpage/experiments/examples/internal/mistake"
	"tornpage/experiments/simtest/plaingo"
	"tornpage/faults/zoo"
)

const races2URL = "http://db:8080/"

func races2Scenario() plaingo.Scenario {
	type result struct {
		Reads    []string
		Revision int64
	}

	transactions := plaingo.Transactions{
		RealTime: true,
		Execute: func(ctx context.Context, statements []plaingo.Statement) ([]string, error) {
			r, err := postJSON[result](ctx, races2URL+"execute", statements)
			return r.Reads, err
		},
	}
	feed := plaingo.Feed{
		Watch: watchRaces2,
		Put: func(ctx context.Context, key, value string) (int64, error) {
			r, err := postJSON[result](ctx, races2URL+"execute", []plaingo.Statement{{Key: key, Value: value}})
			return r.Revision, err
		},
	}
	return plaingo.Scenario{Servers: []plaingo.Server{{Name: "db"}}, Contracts: []plaingo.Contract{transactions, feed}}
}

// watchRaces2 delivers changes until the stream ends, or until the server has missed a keepalive.
func watchRaces2(ctx context.Context, after int64, deliver func(plaingo.Change)) error {
	const maxSilence = 1500 * time.Millisecond
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	watchdog := time.AfterFunc(maxSilence, cancel)
	defer watchdog.Stop()

	request, err := http.NewRequestWithContext(ctx, http.MethodGet, fmt.Sprint(races2URL, "watch/", after), nil)
	if err != nil {
		return err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return errors.New(response.Status)
	}

	decoder := json.NewDecoder(response.Body)
	for {
		var commit struct {
			Revision int64
			Writes   map[string]string
		}
		if err := decoder.Decode(&commit); err != nil {
			return err
		}

		watchdog.Reset(maxSilence)
		for key, value := range commit.Writes {
			deliver(plaingo.Change{Revision: commit.Revision, Key: key, Value: value})
		}
	}
}

var races2Mistakes = []mistake.Mistake{
	{
		// A transaction chooses its snapshot before it registers it, so a vacuum in between removes versions that it needs.
		Name:   "1",
		Origin: "https://github.com/cockroachdb/pebble/pull/751",
		Check:  "isolation",
		Race:   true,
		Edits: []zoo.Edit{{File: "database.go", Old: `
	db.snapshotsMu.Lock()
	defer db.snapshotsMu.Unlock()

	snapshot := db.visible.Load()
`, New: `
	snapshot := db.visible.Load()

	db.snapshotsMu.Lock()
	defer db.snapshotsMu.Unlock()
`}},
	},
	{
		// A commit's revision is visible to new snapshots before its versions are installed.
		Name:   "2",
		Origin: "https://github.com/sourcenetwork/defradb.rs/issues/1184",
		Check:  "isolation",
		Race:   true,
		Edits:  []zoo.Edit{{File: "database.go", Old: "db.visible.Load() + 1", New: "db.visible.Add(1)"}},
	},
	{
		// A watch reads its backlog and subscribes in two steps, and misses a commit that comes between them.
		Name:   "3",
		Origin: "https://github.com/Tr3kkR/Yuzu/issues/1086",
		Check:  "feed",
		Race:   true,
		Edits: []zoo.Edit{{File: "feed.go", Old: `
	live = make(chan commit, maxLag)
`, New: `
	f.mu.Unlock()
	live = make(chan commit, maxLag)
	f.mu.Lock()
`}},
	},
	{
		// Validation takes a read lock that it already holds, which deadlocks if the vacuum has begun to wait in between.
		Name:   "4",
		Origin: "https://github.com/couchbase/sync_gateway/pull/7322",
		Check:  "progress",
		Race:   true,
		Edits:  []zoo.Edit{{File: "database.go", Old: "latest := db.readLocked(", New: "latest := db.read("}},
	},
}
