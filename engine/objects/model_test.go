package objects_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"tornpage/engine/host"
	"tornpage/engine/objects"
	"tornpage/sim/simdisk"
)

// model is what a client knows: for each key the contents that it may have. ""
// stands for no object.
type model struct {
	may   map[string][]string
	next  int
	calls int
	seen  int // calls that were answered
	wrong string
}

// modelKey returns the i-th key. Every second one is too long for a file name.
func modelKey(i int) string { return fmt.Sprintf("k/%0*d", i%2*500, i) }

// may narrows what a key holds to what was seen.
func (k *model) saw(key, content string) {
	if !slices.Contains(k.may[key], content) && k.wrong == "" {
		k.wrong = fmt.Sprintf("%s holds %q, want one of %q", key, content, k.may[key])
	}
	k.may[key] = []string{content}
}

// boot puts, gets, lists and deletes a few keys, one call after the other. In
// doubt it puts a new content under another key, as doc.go asks; so a late put
// can only bring back what the model still allows.
func (k *model) boot(m host.Machine) {
	c := objects.NewClient(m, config)
	r := m.Rand("model", 0)
	for {
		m.Sleep(time.Duration(r.N(uint64(3 * time.Millisecond))))
		key := modelKey(int(r.N(6)))
		k.calls++
		switch r.N(5) {
		case 0, 1:
			k.next++
			content := fmt.Sprint(k.next, string(make([]byte, r.N(9000))))
			k.wrote(key, content, c.Put(key, []byte(content)))
		case 2:
			k.wrote(key, "", c.Delete(key))
		case 3:
			b, err := c.Get(key)
			switch {
			case err == nil:
				k.saw(key, string(b))
			case errors.Is(err, objects.ErrNotFound):
				k.saw(key, "")
			case !errors.Is(err, objects.ErrUnavailable):
				k.wrong = err.Error()
			}
		case 4:
			k.list(c)
		}
	}
}

func (k *model) wrote(key, content string, err error) {
	switch {
	case err == nil:
		k.seen++
		k.may[key] = []string{content}
	case errors.Is(err, objects.ErrUnavailable):
		k.may[key] = append(k.may[key], content)
	default:
		k.wrong = err.Error()
	}
}

func (k *model) list(c *objects.Client) {
	keys, err := c.List("k/", "")
	if err != nil {
		return
	}
	for key, may := range k.may {
		there := slices.Contains(keys, key)
		if possible := slices.ContainsFunc(may, func(c string) bool { return (c != "") == there }); !possible {
			k.wrong = fmt.Sprintf("the list says %v of %s, which holds one of %q", there, key, may)
		}
	}
}

// TestModel kills the service and cuts its power between any two events, while a
// client goes on (O1 to O4). Each boot of the service gets new requests only once
// the old ones are over, so that no late put surprises the model.
func TestModel(t *testing.T) {
	marks := map[string]uint64{}
	seen := 0
	rapid.Check(t, func(t *rapid.T) {
		k := &model{may: map[string][]string{}}
		for i := range 6 {
			k.may[modelKey(i)] = []string{""}
		}
		disk := simdisk.Config{Sector: rapid.SampledFrom([]int{512, 4096}).Draw(t, "sector")}
		w := newWorld(t, rapid.Uint64().Draw(t, "seed"), disk, k.boot)
		defer w.Close()
		w.BootAll()
		for range rapid.IntRange(1, 10).Draw(t, "crashes") {
			off := rapid.Bool().Draw(t, "power-off")
			w.OnEvent(w.Event()+rapid.Uint64Range(1, 1000).Draw(t, "events"), func() {
				if off {
					w.PowerOff("s3-m")
				} else {
					w.Kill("s3")
				}
				w.Stop()
			})
			let(t, w, 2*time.Second)
			w.PowerOn("s3-m")
			w.Boot("s3")
			require.Empty(t, k.wrong)
		}
		let(t, w, 500*time.Millisecond)
		require.Empty(t, k.wrong)
		seen += k.seen
		for name, n := range w.Marks() {
			marks[name] += n
		}
	})
	require.Positive(t, seen)
	for _, name := range []string{"objects.put", "objects.replaced", "objects.cleaned", "objects.retried"} {
		require.Positive(t, marks[name], name)
	}
	require.Zero(t, marks["objects.damaged"])
}

// TestSweep cuts the power after every event of a client's first puts, and looks
// what is there: all that was acknowledged.
func TestSweep(t *testing.T) {
	for n := uint64(1); n < 400; n++ {
		k := &model{may: map[string][]string{"k": {""}}}
		audits := 0
		w := newWorld(t, n, simdisk.Config{}, func(m host.Machine) {
			c := objects.NewClient(m, config)
			for _, content := range []string{"one", "two", "", "three"} {
				if content == "" {
					k.wrote("k", "", c.Delete("k"))
				} else {
					k.wrote("k", content, c.Put("k", []byte(content)))
				}
			}
			for range 2 {
				b, err := c.Get("k")
				if err == nil || errors.Is(err, objects.ErrNotFound) {
					audits++
					k.saw("k", string(b))
				}
			}
		})
		w.BootAll()
		w.OnEvent(n, func() {
			w.PowerOff("s3-m")
			w.PowerOn("s3-m")
			w.Boot("s3")
		})
		let(t, w, 10*time.Second)
		require.Empty(t, k.wrong, "power-off at event %d", n)
		require.Equal(t, 2, audits, "power-off at event %d", n)
		w.Close()
	}
}
