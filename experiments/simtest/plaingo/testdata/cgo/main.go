// Command cgo cannot be built for the simulator.
package main

// static void serve() {}
import "C"

func main() { C.serve() }
