//go:build linux && (amd64 || arm64)

package searchbench

// Do not read this file or the folder heldout if you work on the search.

import (
	"context"
	"encoding/json"
	"net/http"

	"tornpage/experiments/examples/internal/mistake"
	"tornpage/experiments/simtest/plaingo"
	"tornpage/faults/zoo"
)

// postJSON sends a request as JSON, and decodes the reply.
func postJSON[Reply any](ctx context.Context, url string, request any) (reply Reply, err error) {
	body, err := json.Marshal(request)
	if err != nil {
		return reply, err
	}
	text, err := callHTTP(ctx, http.MethodPost, url, string(body))
	if err != nil {
		return reply, err
	}

	err = json.Unmarshal([]byte(text), &reply)
	return reply, err
}

func races1Scenario() plaingo.Scenario {
	const url = "http://store:8080/"
	type request struct{ Key, Old, Value string }
	type reply struct {
		Value   string
		Swapped bool
	}

	put := func(ctx context.Context, key, value string) error {
		_, err := postJSON[reply](ctx, url+"put", request{Key: key, Value: value})
		return err
	}
	return plaingo.Scenario{
		Servers: []plaingo.Server{{Name: "store"}},
		Put:     put,
		Delete:  func(ctx context.Context, key string) error { return put(ctx, key, "") },
		Get: func(ctx context.Context, key string) (string, error) {
			r, err := postJSON[reply](ctx, url+"get", request{Key: key})
			return r.Value, err
		},
		CompareAndSet: func(ctx context.Context, key, old, value string) (bool, error) {
			r, err := postJSON[reply](ctx, url+"swap", request{Key: key, Old: old, Value: value})
			return r.Swapped, err
		},
	}
}

var races1Mistakes = []mistake.Mistake{
	{
		// A get caches the row that it has read from the table, although a write has replaced it in the meantime.
		Name:   "1",
		Origin: "https://github.com/near/nearcore/pull/14987",
		Check:  "linear",
		Race:   true,
		Edits: []zoo.Edit{{File: "store.go", Old: `
	if s.generation != generation {
		return
	}
`, New: "\n"}},
	},
	{
		// A key's mutex is removed while a writer waits for it, so the next writer gets a second mutex.
		Name:   "2",
		Origin: "https://github.com/MCSManager/MCSManager/issues/2242",
		Check:  "linear",
		Race:   true,
		Edits: []zoo.Edit{{File: "locks.go", Old: `
		if l.users == 0 {
			delete(k.locks, key)
		}
`, New: `
		delete(k.locks, key)
`}},
	},
	{
		// A get releases the table's lock before it reads, so a flush can close the file in between.
		Name:   "3",
		Origin: "https://github.com/hiero-ledger/hiero-consensus-node/issues/9839",
		Check:  "exits",
		Race:   true,
		Edits: []zoo.Edit{{File: "store.go", Old: `
	value := s.table.read(key)
	s.tableMu.RUnlock()
`, New: `
	current := s.table
	s.tableMu.RUnlock()
	value := current.read(key)
`}},
	},
	{
		// A buffer returns to the pool before its reply is sent, so another request can overwrite that reply.
		Name:   "4",
		Origin: "https://github.com/go-resty/resty/pull/421",
		Check:  "linear",
		Race:   true,
		Edits: []zoo.Edit{
			{File: "main.go", Old: "\tdefer buffers.Put(buffer)\n", New: ""},
			{File: "main.go", Old: "\tbody := buffer.Bytes()\n", New: "\tbody := buffer.Bytes()\n\tbuffers.Put(buffer)\n"},
		},
	},
}
