// Command protocols is the tornpage command with variants of the distributed designs. See docs/protocols.md.
//
//	go run ./protocols hunt twozones/register
package main

import (
	"tornpage/cmd/tornpage/cli"
	"tornpage/experiments/design/lake"
	"tornpage/experiments/design/quorum"
	"tornpage/experiments/scenario"
)

func designs() []scenario.Design {
	return []scenario.Design{twoZones(), nearest(), zoneGossip(), commitTimer("timer", quorum.Design()), commitTimer("laketimer", lake.Design())}
}

func main() { cli.Main(cli.Extensions{Designs: designs()}) }
