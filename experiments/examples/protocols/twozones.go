package main

import (
	"tornpage/experiments/design/quorum"
	"tornpage/experiments/scenario"
)

// twoZones commits once two zones have two copies each. A recovery then needs to read only one
// node in each of two zones, but two failed nodes in different zones stop commits.
func twoZones() scenario.Design {
	d := quorum.System{
		Zones: "aabbcc",
		Write: func(m quorum.Members) bool { return m.ZonesWith(2) >= 2 },
	}.Design()
	d.Name, d.About = "twozones", "a write quorum is two copies in each of two zones"
	return d
}
