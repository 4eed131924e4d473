// Command torn-page prints the same text as "tornpage demo". It links only one design, and so
// compiles in a quarter of the time.
package main

import (
	"fmt"
	"os"

	"golang.org/x/term"

	"tornpage/experiments/demo/torndemo"
)

func main() {
	if len(os.Args) > 1 {
		fmt.Fprintln(os.Stderr, "this program takes no arguments; for flags and other demos: go run ./cmd/tornpage demo --help")
		os.Exit(2)
	}

	color := term.IsTerminal(int(os.Stdout.Fd())) && os.Getenv("NO_COLOR") == "" && os.Getenv("TERM") != "dumb"
	ok, err := torndemo.Demo(torndemo.Catalog(), os.Stdout, torndemo.DemoOptions{Seed: torndemo.DemoSeed, Color: color})
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
	}
	if !ok {
		os.Exit(1)
	}
}
