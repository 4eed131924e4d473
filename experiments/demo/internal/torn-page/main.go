// Command torn-page prints the same text as "tornpage demo". It links only one design, and so
// compiles in a quarter of the time.
package main

import (
	"fmt"
	"os"

	"golang.org/x/term"

	"tornpage/experiments/demo/torndemo"
	"tornpage/internal/screen"
)

func main() {
	if len(os.Args) > 1 {
		fmt.Fprintln(os.Stderr, "this program takes no arguments; for flags and other demos: go run ./cmd/tornpage demo --help")
		os.Exit(2)
	}

	report, err := torndemo.NewDemoReport(torndemo.Catalog(), torndemo.DemoSeed)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}

	color := term.IsTerminal(int(os.Stdout.Fd())) && os.Getenv("NO_COLOR") == "" && os.Getenv("TERM") != "dumb"
	if _, err := fmt.Print(report.Text(screen.Options{Color: color})); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	if !report.OK {
		os.Exit(1)
	}
}
