// Package covered tests a server that is in another package, for TestProfileHasTheServer.
package covered

import (
	"context"
	"math/rand/v2"
	"net/http"
	"testing"

	"tornpage/experiments/simtest/plaingo"
)

func TestStore(t *testing.T) {
	read := func(ctx context.Context) error {
		request, _ := http.NewRequestWithContext(ctx, "GET", "http://store:8080/key", nil)
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			return err
		}
		return response.Body.Close()
	}
	clients := map[string]func(context.Context, *rand.Rand) error{"read": func(ctx context.Context, _ *rand.Rand) error { return read(ctx) }}

	plaingo.Run(t, plaingo.Scenario{
		Servers:   []plaingo.Server{{Name: "store", Package: "../store"}},
		Contracts: []plaingo.Contract{plaingo.Freeform{Clients: clients, Check: read}},
	})
}
