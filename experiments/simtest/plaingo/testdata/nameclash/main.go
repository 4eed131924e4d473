// Command nameclash compiles only without delay points, because it declares the name under which they are imported.
package main

import "fmt"

const _tornpagePreempt = "taken"

func main() {
	fmt.Println(_tornpagePreempt)
}
