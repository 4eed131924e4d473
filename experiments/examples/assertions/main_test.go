//go:build linux && (amd64 || arm64)

package main

import (
	"context"
	"math/rand/v2"
	"net/http"
	"strings"
	"testing"
	"time"

	"tornpage/experiments/simtest/plaingo"
)

func increment(ctx context.Context) error {
	request, _ := http.NewRequestWithContext(ctx, "POST", "http://counter:8080/", nil)
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	return response.Body.Close()
}

// scenario only keeps the server busy, and leaves the checks to its assertions.
func scenario(flags ...string) plaingo.Scenario {
	return plaingo.Scenario{
		Servers: []plaingo.Server{{Name: "counter", Package: ".", Args: flags}},
		Contracts: []plaingo.Contract{plaingo.Freeform{
			Clients: map[string]func(context.Context, *rand.Rand) error{
				"increment": func(ctx context.Context, _ *rand.Rand) error { return increment(ctx) },
			},
			Check: increment,
		}},
		RecoveryTime: 2 * time.Second,
	}
}

func TestCounter(t *testing.T) { plaingo.Run(t, scenario()) }

func TestUnreachedAssertions(t *testing.T) {
	s := scenario()
	s.FailUnreachedAssertions = true
	untested := strings.Join(plaingo.Survey(t, s, time.Second).Untested, "\n")
	for _, want := range []string{"counted-to-a-million", `1 of 2 Always assertions: "no increment was lost"`} {
		if !strings.Contains(untested, want) {
			t.Errorf("want %s in:\n%s", want, untested)
		}
	}
}

func TestOverwriteInPlace(t *testing.T) {
	plaingo.ExpectFailure(t, scenario("-inplace"), `assertion broken: Always\("the counter's file is intact"\) at main.go:\d+`)
}
