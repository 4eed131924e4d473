// Command oldsdk is a server that depends on a stand-in for the releases of the Antithesis SDK that need cgo.
package main

import (
	"log"
	"net/http"

	_ "github.com/antithesishq/antithesis-sdk-go/assert"
)

func main() {
	log.Fatal(http.ListenAndServe(":8080", http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})))
}
