//go:build js

// Command wasm is the simulator for the playground's worker. It defines the
// JavaScript function simulate(requestJSON, inputBytes), which returns a
// simulate.Response as JSON bytes.
package main

import (
	"encoding/json"
	"runtime/debug"
	"syscall/js"

	"tornpage/experiments/demo/playground/internal/simulate"
)

func main() {
	debug.SetGCPercent(400) // the collector shares the only thread
	debug.SetMemoryLimit(1 << 30)
	js.Global().Set("simulate", js.FuncOf(handle))
	select {}
}

func handle(_ js.Value, args []js.Value) any {
	req := simulate.Request{Input: make([]byte, args[1].Length())}
	js.CopyBytesToGo(req.Input, args[1])
	if err := json.Unmarshal([]byte(args[0].String()), &req); err != nil {
		panic(err) // the worker reports it and is replaced
	}
	response, err := json.Marshal(simulate.Run(req))
	if err != nil {
		panic(err)
	}
	out := js.Global().Get("Uint8Array").New(len(response))
	js.CopyBytesToJS(out, response)
	return out
}
