// Command server runs plans for package planted, which builds it with bugs. It
// compiles and links faster than all of tornpage.
package main

import (
	"log"
	"os"
	"runtime/debug"

	"tornpage/experiments/evidence/planted"
)

func main() {
	debug.SetGCPercent(400) // as in tornpage: runs are small and short
	if err := planted.Serve(os.Stdin, os.Stdout); err != nil {
		log.Fatal(err)
	}
}
