//go:build full && linux && (amd64 || arm64)

// Package replaytest tests what users do with a saved plan: they replay it after an edit, on another
// machine, and under a debugger. Each test starts TestJournal in a process of its own, with flags.
//
// Only this file is built into the simulated clients, so the other tests cannot change a trace hash.
package replaytest

import (
	"context"
	"flag"
	"io"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"tornpage/experiments/simtest/plaingo"
)

// The variables that configure TestJournal.
const (
	sourceVariable    = "JOURNAL_SOURCE"
	argsVariable      = "JOURNAL_ARGS"
	serverEnvVariable = "JOURNAL_ENV"
	folderVariable    = "JOURNAL_FOLDER" // gets the saved plans
)

func send(ctx context.Context, method, key, value string) (string, error) {
	request, _ := http.NewRequestWithContext(ctx, method, "http://journal:8080/"+key, strings.NewReader(value))
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()

	body, err := io.ReadAll(response.Body)
	return string(body), err
}

func TestJournal(t *testing.T) {
	source := os.Getenv(sourceVariable)
	if source == "" {
		t.Skip("the other tests start this one")
	}
	if isSimulated := flag.Lookup("tornpage.plan") == nil; !isSimulated {
		t.Chdir(os.Getenv(folderVariable))
	}

	plaingo.Run(t, plaingo.Scenario{
		Servers: []plaingo.Server{{
			Name: "journal", Dir: source, Package: ".",
			Args: strings.Fields(os.Getenv(argsVariable)), Env: strings.Fields(os.Getenv(serverEnvVariable)),
		}},
		RecoveryTime: 2 * time.Second,
		Get:          func(ctx context.Context, key string) (string, error) { return send(ctx, "GET", key, "") },
		Put: func(ctx context.Context, key, value string) error {
			_, err := send(ctx, "PUT", key, value)
			return err
		},
	})
}
