//go:build linux && (amd64 || arm64)

package plaingo_test

import (
	"context"
	"encoding/json"
	"io"
	"log"
	"net/http"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"tornpage/experiments/simtest/plaingo"
	"tornpage/internal/testtier"
)

// drainsFor is a scenario whose keys are in memory. After SIGTERM the server goes on for a while, and then saves them.
func drainsFor(drain time.Duration) plaingo.Scenario {
	s := scenario(plaingo.Server{Main: func() {
		ctx, _ := signal.NotifyContext(context.Background(), syscall.SIGTERM)
		var mu sync.Mutex
		values := map[string][]byte{}
		saved, _ := os.ReadFile("values")
		json.Unmarshal(saved, &values)
		go http.ListenAndServe(":8080", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			time.Sleep(50 * time.Millisecond) // so that the clients outlast the shutdown
			body, _ := io.ReadAll(r.Body)
			mu.Lock()
			defer mu.Unlock()
			if r.Method == http.MethodPut {
				values[r.URL.Path] = body
			}
			w.Write(values[r.URL.Path])
		}))

		<-ctx.Done()
		time.Sleep(drain)
		mu.Lock()
		saved, _ = json.Marshal(values)
		os.WriteFile("values", saved, 0o600)
	}})
	s.RecoveryTime, s.SkipFaults = 2*time.Second, []string{"kill", "power-off", "zone-down"}
	return s
}

func TestSlowShutdown(t *testing.T) {
	const plan = "ops=100 keys=1 writes=20\nconfig sigterm=500ms"
	t.Run("in-time", func(t *testing.T) { replay(t, drainsFor(800*time.Millisecond), plan, `passes`) })
	t.Run("killed", func(t *testing.T) {
		replay(t, drainsFor(time.Hour), plan, `(?s)durable broken.*timeline.*store receives SIGTERM\.\n.*`+
			`store receives SIGKILL, because it has not exited within 1s after SIGTERM\.\n.*store has restarted`)
	})
}

func TestTimelineShowsEveryRestart(t *testing.T) {
	plan := "ops=4 writes=0"
	for _, at := range strings.Fields("100ms 200ms 300ms 400ms 500ms 600ms 700ms 800ms") {
		plan += "\nat " + at + " for 1ms kill db"
	}
	s := keyValue("")
	s.Get = func(ctx context.Context, key string) (string, error) {
		time.Sleep(900 * time.Millisecond)
		return "?", nil
	}
	replay(t, s, plan, `(.*db is killed.*\n(.*logs.*\n)?.*db has restarted.*\n){8}`)
}

func TestDamagedValueIsAResponse(t *testing.T) {
	s := keyValue("")
	s.Get = func(context.Context, string) (string, error) { return "\x00", nil }
	replay(t, s, onlyReads, `(?s)dirty broken: Damaged value of key \d.*> .* reads key \d and sees a corrupt value`)
}

func TestDamagedEntryIsAResponse(t *testing.T) {
	entries := appendLog(1, false)
	entries.Read = func(context.Context) ([]string, error) { return []string{"\x00"}, nil }
	replay(t, toy("", entries), onlyReads, `(?s)dirty broken.*> .* and gets a damaged value`)
}

// The server syncs after a pause, in which the power fails. It does not write again after its restart.
func TestFirstSyncIsNotMissing(t *testing.T) {
	s := withSecondServer(func(restarted bool) {
		if restarted {
			if currentVersion("a") != "new" {
				log.Print("bad file")
			}
			return
		}

		os.WriteFile("a", []byte("old"), 0o600)
		syscall.Sync()
		overwrite("a")
		http.Get("http://db/history")
		time.Sleep(500 * time.Millisecond)
		syncPath("a")
	})
	s.LogFailures = []string{"bad file"}
	replay(t, s, slowOps+"\nat 300ms for 1ms power-off second-m", onlyLoss(`write to /data/a`, "overwrite", "late sync"))
}

func TestLostDeliveryMustReturn(t *testing.T) {
	// The client drops the first message that it gets in the first 50 ms.
	early := time.Date(2030, 1, 1, 0, 0, 0, int(50*time.Millisecond), time.UTC)
	losesAnswer := func(mode string) plaingo.Scenario {
		q := queue("ack")
		receive, lost := q.Receive, false
		q.Receive = func(ctx context.Context) (string, error) {
			message, err := receive(ctx)
			if message != "" && !lost && time.Now().Before(early) {
				lost = true
				return "", io.ErrUnexpectedEOF
			}
			return message, err
		}
		return toy(mode, q)
	}

	const plan = "ops=20"
	replay(t, losesAnswer("endless-lease"), plan, `queue broken: .* never delivered within 2m0s without faults or a restart`)
	replay(t, losesAnswer("long-lease"), plan, `passes`)
}

func TestDefaultPlansFindAnEndlessLease(t *testing.T) {
	testtier.FullOnly(t)
	plaingo.ExpectFailure(t, toy("endless-lease", queue("ack")), "queue broken: .* without faults or a restart")
}

// The server starts empty after a torn record, so it also loses what an earlier recovery had synced.
func TestPrefixKeepsWhatWasOnDisk(t *testing.T) {
	testtier.FullOnly(t)
	s := withDurability(plaingo.DurabilityPrefix, keyValue("nosync,wipe"))
	plaingo.ExpectFailure(t, s, "(?s)prefix broken.* was on disk")
}

// The test's package has no code of the server, as in the manual's layout.
func TestProfileHasTheServer(t *testing.T) {
	testtier.FullOnly(t)
	file := filepath.Join(t.TempDir(), "cover.out")
	output, err := exec.Command("go", "test", "-vet=off", "-coverprofile="+file, "./testdata/covered", "-tornpage.seed=1").CombinedOutput()
	profile, _ := os.ReadFile(file)
	if err != nil || !strings.Contains(string(profile), "testdata/store/main.go") || strings.Contains(string(output), "no statements") {
		t.Errorf("error: %v, profile: %q\n%s", err, profile, output)
	}
}

// A compare-and-set that is refused on a deleted key makes the server drop the next put.
func TestProbesCombineWrites(t *testing.T) {
	s, state := keyValue(""), map[string]string{}
	remove, compareAndSet := s.Delete, s.CompareAndSet
	s.Delete = func(ctx context.Context, key string) error {
		state[key] = "deleted"
		return remove(ctx, key)
	}
	s.CompareAndSet = func(ctx context.Context, key, old, value string) (bool, error) {
		swapped, err := compareAndSet(ctx, key, old, value)
		if state[key] == "deleted" && old != "" && !swapped {
			state[key] = "refused"
		}
		return swapped, err
	}
	s.Put = func(ctx context.Context, key, value string) error {
		if state[key] == "refused" {
			return nil
		}
		return put(ctx, key, value)
	}

	const plan = onlyReads + "\nconfig seed.offset=48" // a seed that draws this sequence
	replay(t, s, plan, `(linear|durable) broken`)
}

// The server syncs a file whose last change precedes the renames.
func TestExt4SavesNoLaterRename(t *testing.T) {
	s := updatesOnce(func(name string) {
		if name == "h" {
			overwrite("started")
			replace(name)
			syncPath("started")
		} else {
			replace(name)
		}
	}, "new")

	const plan = slowOps + "\n" + redraw
	replay(t, s, plan, `ext4: allows this`)
	s.JournaledNames = true
	replay(t, s, plan, `lost: the rename of /data/h.new`)
}

func TestPassHasStatementsAndAReport(t *testing.T) {
	testtier.FullOnly(t)
	dir := ""
	if !simulated() {
		dir = t.TempDir()
	}
	setFlag(t, "tornpage.report", dir)
	replay(t, keyValue(""), "ops=40\nat 100ms for 400ms kill db", `(?s)what happened in seed 1:.*stalled.*-passed.html`)

	html, err := os.ReadFile(filepath.Join(dir, t.Name()+"-1-passed.html"))
	if err != nil {
		t.Fatal(err)
	}
	if want := "db is down, 100ms to 500ms"; !strings.Contains(string(html), want) {
		t.Errorf("the report lacks %q", want)
	}
}
