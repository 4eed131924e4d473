// Package overlay builds Go programs for the simulator with the stock toolchain. It writes
// edited copies of a few files of the standard library to a cache folder and passes them to
// the go command's -overlay flag. The Go installation is only read.
//
// edits.go lists the edits. The folder _std has the files that are added.
//
// # Porting to another Go release
//
// To port the edits to a release such as go1.28.0:
//
//  1. Run GOTOOLCHAIN=go1.28.0 TORNPAGE_PORTING=go1.28.0 TORNPAGE_TESTS=full go test
//     -tags full ./experiments/simtest/plaingo/... from the root. It lists the edits that no
//     longer fit.
//  2. Change them in edits.go; .only("go1.28") restricts an edit to one series. The code
//     that they call is in _std/runtime.
//  3. Read the release's changes to runtime and internal/runtime/maps for what no edit would
//     notice: a hash computed without Hasher, a new wait reason (simWaits), a new use of
//     cheaprand, nanotime or the garbage collector that programs can observe, or a system
//     call that the sandbox lacks.
//  4. Run the examples with the same variables, then add the release to verified.
//     That accepts all patch releases of its series.
package overlay
