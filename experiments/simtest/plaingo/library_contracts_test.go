//go:build linux && (amd64 || arm64)

package plaingo_test

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"tornpage/experiments/simtest/plaingo"
	"tornpage/internal/testtier"
)

// spool is a queue with a file for each message. Only a restart releases a message that was received and not confirmed.
func spool(removesEarly bool) plaingo.Scenario {
	var mu sync.Mutex
	var waiting []string
	received := map[string]bool{}
	name := func(message string) string { return fmt.Sprintf("m%.20s", message) }
	take := func() (message string) {
		mu.Lock()
		defer mu.Unlock()
		if len(waiting) > 0 {
			message, waiting = waiting[0], waiting[1:]
			received[message] = true
		}
		return message
	}

	queue := plaingo.Queue{
		Publish: func(_ context.Context, message string) error {
			mu.Lock()
			defer mu.Unlock()
			putBy("write tmp", "rename KEY")(name(message), message)
			waiting = append(waiting, message)
			return nil
		},
		Receive: func(ctx context.Context) (message string, _ error) {
			if message = take(); message == "" {
				<-ctx.Done()
			} else if removesEarly {
				os.Remove(name(message))
				time.Sleep(10 * time.Millisecond)
			}
			return message, nil
		},
		Ack: func(_ context.Context, message string) error {
			mu.Lock()
			defer mu.Unlock()
			if received[message] {
				os.Remove(name(message))
			}
			return nil
		},
	}
	open := func() error {
		files, err := os.ReadDir(".")
		for _, f := range files {
			if message, _ := os.ReadFile(f.Name()); strings.HasPrefix(f.Name(), "m") {
				waiting = append(waiting, string(message))
			}
		}
		return err
	}
	return plaingo.Scenario{Open: open, Contracts: []plaingo.Contract{queue}, Survives: plaingo.Kills}
}

func TestLibraryQueue(t *testing.T) {
	testtier.FullOnly(t)
	plaingo.ExpectFailure(t, spool(true), "queue broken.*never delivered")

	if !simulated() && flag.Lookup("tornpage.seeds").Value.String() == "" {
		setFlag(t, "tornpage.seeds", "4")
	}
	plaingo.Run(t, spool(false))
}

func TestLibraryActions(t *testing.T) {
	for _, c := range []struct {
		name    string
		compact func(*plaingo.Operator) error
		want    string
	}{
		{"correct", func(*plaingo.Operator) error { compactJournal(); return nil }, "(?s)ends compact library.*passes"},
		{"loses writes", func(*plaingo.Operator) error { truncateJournal(); syncPath("journal"); return nil },
			`(?s)durable broken.*destroyed: [^\n]*at event \d+\n +in \S+truncateJournal`},
		{"fails", func(*plaingo.Operator) error { return errors.New("busy") }, "operator broken: action compact on library still fails"},
		{"stops itself", func(o *plaingo.Operator) error { o.Stop("library"); return nil }, "cannot use its Operator"},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := (&journal{recovery: func() {}}).asStore()
			s.Actions = []plaingo.Action{{Name: "compact", Run: func(_ context.Context, o *plaingo.Operator, _ string) error { return c.compact(o) }}}
			replay(t, s, "ops=6 keys=8 writes=100 think=20ms\nat 500ms operator compact library", c.want)
		})
	}
}

// ringCache keeps its values in a ring. Unless copiesUnderLock is set, Get reads one after it has released the lock.
func ringCache(size int, copiesUnderLock bool) plaingo.Scenario {
	var mu sync.Mutex
	ring, next, index := make([]byte, size), 0, map[string][2]int{}
	return plaingo.Scenario{
		Evicts: true,
		Open:   func() error { return nil },
		Put: func(_ context.Context, key, value string) error {
			mu.Lock()
			defer mu.Unlock()
			if next+len(value) > size {
				next = 0
			}
			for old, span := range index {
				if span[0] < next+len(value) && next < span[1] {
					delete(index, old)
				}
			}
			index[key] = [2]int{next, next + copy(ring[next:], value)}
			next += len(value)
			return nil
		},
		Get: func(_ context.Context, key string) (string, error) {
			mu.Lock()
			value := ring[index[key][0]:index[key][1]]
			if copiesUnderLock {
				value = slices.Clone(value)
			}
			mu.Unlock()
			return string(value), nil
		},
	}
}

func TestReadFromAReusedBuffer(t *testing.T) {
	onlySeed1(t)
	setFlag(t, "tornpage.seed", "5") // the first plan of the kind "reuse"
	t.Run("correct", func(t *testing.T) { plaingo.Run(t, ringCache(64<<10, true)) })
	t.Run("unlocked", func(t *testing.T) {
		searchQuickly(t)
		setFlag(t, "tornpage.strategy", "dense")
		setFlag(t, "tornpage.seeds", "22") // here the harness has delay points too, and takes most delays
		requireOutput(t, ringCache(64<<10, false), `(?s)(dirty|linear) broken.*delay: a goroutine of library waits`)
	})
}
