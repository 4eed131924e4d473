// Command assertions is a counter that checks itself with the Antithesis SDK.
package main

import (
	"flag"
	"log"
	"net/http"
	"os"
	"strconv"
	"sync"

	"github.com/antithesishq/antithesis-sdk-go/assert"
)

var inPlace = flag.Bool("inplace", false, "overwrite the file instead of renaming a new one")

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func load() int {
	text, err := os.ReadFile("counter")
	if os.IsNotExist(err) {
		return 0
	}
	must(err)
	n, err := strconv.Atoi(string(text))
	assert.Always(err == nil, "the counter's file is intact", map[string]any{"text": string(text)})
	assert.Sometimes(n > 0, "recovered a counter", nil)
	return n
}

func save(n int) {
	name := "new"
	if *inPlace {
		name = "counter"
	}
	f, err := os.Create(name)
	must(err)
	assert.Reachable("file truncated", nil)
	_, err = f.WriteString(strconv.Itoa(n))
	must(err)
	must(f.Sync())
	must(f.Close())
	must(os.Rename(name, "counter"))
}

func main() {
	flag.Parse()
	var mu sync.Mutex
	n := load()
	log.Fatal(http.ListenAndServe(":8080", http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		n++
		if n == 1_000_000 {
			// No plan gets here, and the test says so.
			assert.Reachable("counted to a million", nil)
			assert.Always(load() == n-1, "no increment was lost", nil)
		}
		save(n)
	})))
}
