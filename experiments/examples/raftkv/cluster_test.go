//go:build linux && (amd64 || arm64)

package main

import (
	"flag"
	"testing"
	"time"

	"tornpage/experiments/simtest/plaingo"
)

var (
	source = flag.String("source", ".", "build the servers from the main package in this `folder`")
	budget = flag.Duration("hunt", 0, "run generated plans until one fails or they have used this much CPU `time`; save and shrink nothing")
)

func cluster() plaingo.Scenario {
	members := []string{"n1", "n2", "n3"}
	client := NewClient(members) // each simulated client runs this code in its own process
	scenario := plaingo.Scenario{Put: client.Put, Get: client.Get, RecoveryTime: 5 * time.Second}
	for _, name := range members {
		server := plaingo.Server{Name: name, Package: ".", Dir: *source, Args: append([]string{name}, members...)}
		scenario.Servers = append(scenario.Servers, server)
	}
	return scenario
}

func TestRaftStore(t *testing.T) {
	if *budget == 0 {
		plaingo.Run(t, cluster())
		return
	}
	result := plaingo.Survey(t, cluster(), *budget, ".")
	if len(result.Failures) > 0 {
		result.CPU = result.Failures[0].CPU
	}
	t.Logf("ran %d plans in %.2f CPU-seconds, which disturbed %d of %d points",
		result.Plans, result.CPU.Seconds(), result.CoveredPoints, result.Points)
	for _, f := range result.Failures {
		t.Errorf("%s seed %d: %s\n%s", f.Strategy, f.Seed, f.Message, f.Plan)
	}
}
