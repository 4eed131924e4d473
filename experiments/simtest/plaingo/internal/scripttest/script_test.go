//go:build full && linux && (amd64 || arm64)

// Package scripttest tests plaingo.RunScript. It is a package of its own because a script links
// the simulator into every client of the test binary, which slows the build of the other tests.
package scripttest

import (
	"context"
	"flag"
	"io"
	"log"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"tornpage/experiments/simtest/kvtest"
	"tornpage/experiments/simtest/plaingo"
)

var slow = flag.Bool("slow", false, "build the simulator's packages as a client, and run the test")

func call(ctx context.Context, method, key, value string) (string, error) {
	request, _ := http.NewRequestWithContext(ctx, method, "http://store:8080/"+key, strings.NewReader(value))
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	return string(body), err
}

// TestScript passes only if every step happens. The second kill waits for a mark that only the upgraded program reaches.
func TestScript(t *testing.T) {
	if !*slow {
		t.Skip("needs -slow, which .ci/soak passes")
	}
	upgrade := plaingo.Server{Main: func() {
		log.Print("the new release starts")
		serve()
	}}
	s := plaingo.Scenario{
		Servers:      []plaingo.Server{{Name: "store", Main: serve, Upgrade: &upgrade}},
		Durability:   plaingo.DurabilityNone,
		RecoveryTime: 2 * time.Second,
		LogMarks:     map[string]string{"upgraded": "new release"},
		Get:          func(ctx context.Context, key string) (string, error) { return call(ctx, "GET", key, "") },
		Put: func(ctx context.Context, key, value string) error {
			_, err := call(ctx, "PUT", key, value)
			return err
		},
	}
	plaingo.RunScript(t, s, kvtest.At(100*time.Millisecond).Crash("store").For(50*time.Millisecond).
		Wait(200*time.Millisecond).Operate("upgrade", "store").
		AtMark("store", "upgraded").Kill("store").For(time.Millisecond).Set("clients", "2"))
}

// serve is a store without a disk.
func serve() {
	var values sync.Map
	http.HandleFunc("PUT /{key}", func(w http.ResponseWriter, r *http.Request) {
		value, err := io.ReadAll(r.Body)
		if err != nil {
			panic(http.ErrAbortHandler)
		}
		values.Store(r.PathValue("key"), value)
	})
	http.HandleFunc("GET /{key}", func(w http.ResponseWriter, r *http.Request) {
		if value, ok := values.Load(r.PathValue("key")); ok {
			w.Write(value.([]byte))
		}
	})
	log.Fatal(http.ListenAndServe(":8080", nil))
}
