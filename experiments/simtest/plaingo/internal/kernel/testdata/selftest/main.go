// Command selftest prints one digest for each source of nondeterminism in the Go runtime,
// and panics if the edited runtime computes something wrong.
package main

import (
	"fmt"
	"hash/fnv"
	"iter"
	"math/rand/v2"
	"os"
	"sync"
	"time"
	"weak"
)

var garbage []byte

func report(name string, values any) {
	h := fnv.New64a()
	fmt.Fprint(h, values)
	fmt.Printf("%s %016x\n", name, h.Sum64())
}

func check(ok bool, what string) {
	if !ok {
		panic(what)
	}
}

// mapOrder fills a map through several growths, checks its contents and reports its order.
func mapOrder[K comparable](name string, key func(int) K) {
	const n = 3000
	m, keys := map[K]int{}, make([]K, n)
	var shared sync.Map
	for i := range keys {
		keys[i], garbage = key(i), make([]byte, 500)
		m[keys[i]] = i
		shared.Store(keys[i], i)
	}
	for i, k := range keys {
		found, ok := m[k]
		stored, _ := shared.Load(k)
		check(ok && found == i && m[k] == i && stored == i, "a map lost a key of type "+name)
		if m[k] = i; i%2 == 0 {
			delete(m, k)
		}
	}
	check(len(m) == n/2, "a map has duplicate keys of type "+name)
	var order []any
	for _, i := range m {
		order = append(order, i)
	}
	shared.Range(func(_, i any) bool { order = append(order, i); return true })
	report("map of "+name, order)
}

// interleaving reports the order in which goroutines finish a step.
func interleaving(name string, step func(id int)) {
	var order []int
	var mu sync.Mutex
	var wg sync.WaitGroup
	for id := range 20 {
		wg.Go(func() {
			for range 20 {
				step(id)
				mu.Lock()
				order, garbage = append(order, id), make([]byte, 20_000)
				mu.Unlock()
			}
		})
	}
	wg.Wait()
	report(name, order)
}

func main() {
	type mixed struct {
		p *int
		s string
		a [2]any
	}
	weakPointer := weak.Make(new([64]byte))
	mapOrder("int32", func(i int) int32 { return int32(i) })
	mapOrder("int64", func(i int) int64 { return int64(i) })
	mapOrder("string", func(i int) string { return fmt.Sprint(i) })
	mapOrder("pointer", func(i int) *int { return &i })
	mapOrder("channel", func(int) chan int { return make(chan int) })
	mapOrder("interface", func(i int) error { return fmt.Errorf("%d", i) })
	mapOrder("struct", func(i int) mixed { return mixed{&i, "s", [2]any{i, &i}} })
	check(weakPointer.Value() != nil, "a weak pointer shows when the garbage collector runs")

	interleaving("mutex", func(int) {})
	interleaving("timers", func(int) { <-time.After(time.Millisecond) })
	interleaving("coroutines", func(int) {
		next, stop := iter.Pull(func(yield func(int) bool) { time.Sleep(time.Millisecond); yield(1) })
		next()
		stop()
	})
	closed := make(chan int)
	close(closed)
	var choices []int
	for range 64 {
		select {
		case <-closed:
			choices = append(choices, 0)
		case <-closed:
			choices = append(choices, 1)
		}
	}
	report("select", choices)
	report("rand", rand.Uint64())

	start := time.Now()
	time.Sleep(time.Hour)
	check(time.Since(start).Round(time.Second) == time.Hour && start.Year() == 2030, "the clock is not simulated")
	report("clock", time.Now().UnixNano())
	_, err := os.Stat("/proc/self")
	check(os.IsNotExist(err) && os.Getpid() == 100, "system calls reach the real kernel")
}
