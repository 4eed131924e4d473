package serve

import (
	"os"
	"runtime"
	"runtime/debug"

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
	if singleProcess && os.Getenv("GOGC") == "" {
		debug.SetGCPercent(30) // most of the heap is the buffer pool, which costs nothing to mark
	}
}

// sqlMemoryLimit returns the bytes that all SQL sessions may use: a third of the memory
// beside the buffer pool. The rest is for garbage, socket buffers and other processes.
func sqlMemoryLimit(poolPages int) int {
	const least = 64 << 20
	return int(max((sysmem.Available()-int64(poolPages)*page.Size)/3, least))
}
