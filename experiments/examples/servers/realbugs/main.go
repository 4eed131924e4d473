// Command realbugs measures how many published bugs generated plans find in unmodified releases.
package main

func main() {}
