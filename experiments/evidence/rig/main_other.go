//go:build !linux

package main

import (
	"fmt"
	"os"
)

func main() {
	fmt.Fprintln(os.Stderr, "rig: only Linux has the loop devices that the rig needs")
	os.Exit(2)
}
