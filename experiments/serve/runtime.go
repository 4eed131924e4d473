package serve

import (
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"

	"tornpage/engine/page"
	"tornpage/internal/sysmem"
)

// tuneRuntime configures the Go runtime of a node, unless the environment does. It must
// run before the node allocates its buffer pool.
func tuneRuntime(singleProcess bool, poolPages int) {
	if statements := int64(sqlMemoryLimit(poolPages)); os.Getenv("GOMEMLIMIT") == "" {
		// Collect while there is still room for the largest allocation of a statement.
		debug.SetMemoryLimit(int64(poolPages)*page.Size + statements/2*3)
	}
	if singleProcess && os.Getenv("GOMAXPROCS") == "" {
		runtime.GOMAXPROCS(max(runtime.GOMAXPROCS(0), 4)) // see oshost.Options.PollClients
	}
	if os.Getenv("GOGC") == "" {
		limitGarbage()
	}
}

// limitGarbage makes this process collect garbage earlier than Go's default.
// The default lets a heap double, although a node's heap is mostly page and WAL
// buffers, which are cheap to mark, and a design runs up to a dozen nodes on one machine.
// Small heaps keep the default, because they would be collected too often.
func limitGarbage() {
	const minGarbageBytes, minPercent, defaultPercent = 24 << 20, 25, 100
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(live)
	percent := 100 * minGarbageBytes / max(live[0].Value.Uint64(), 1)
	debug.SetGCPercent(int(min(max(percent, minPercent), defaultPercent)))
	runtime.AddCleanup(new(*byte), func(struct{}) { limitGarbage() }, struct{}{}) // runs after the next collection
}

// sqlMemoryLimit returns the bytes that all SQL sessions may use: a third of the memory
// beside the buffer pool. The rest is for garbage, socket buffers and other processes.
func sqlMemoryLimit(poolPages int) int {
	const least = 64 << 20
	return int(max((sysmem.Available()-int64(poolPages)*page.Size)/3, least))
}
