//go:build linux && (amd64 || arm64)

package main

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"strings"
	"testing"
	"time"

	"tornpage/experiments/simtest/plaingo"
)

var names = []string{"n1", "n2", "n3"}

func anyServer() string { return names[rand.N(len(names))] }

func call(ctx context.Context, method, server, path string) (string, error) {
	request, _ := http.NewRequestWithContext(ctx, method, "http://"+server+":8080/"+path, nil)
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if response.StatusCode == http.StatusServiceUnavailable {
		return "", fmt.Errorf("%w: %s", plaingo.ErrAborted, body)
	} else if response.StatusCode != http.StatusOK {
		return "", fmt.Errorf("%s: %s", response.Status, body)
	}
	return string(body), err
}

func put(ctx context.Context, server, key, value string) error {
	_, err := call(ctx, "PUT", server, key+"?value="+value)
	return err
}

func cluster(flags ...string) plaingo.Scenario {
	s := plaingo.Scenario{
		RecoveryTime:   6 * time.Second,
		JournaledNames: true,
		DelayPackages:  []string{"github.com/hashicorp/raft", "github.com/hashicorp/raft-boltdb/v2", "go.etcd.io/bbolt"},
		Put:            func(ctx context.Context, key, value string) error { return put(ctx, anyServer(), key, value) },
		Get:            func(ctx context.Context, key string) (string, error) { return call(ctx, "GET", anyServer(), key) },
		GetFrom: func(ctx context.Context, server, key string) (string, error) {
			return call(ctx, "GET", server, "local/"+key)
		},
	}
	for _, name := range names {
		s.Servers = append(s.Servers, plaingo.Server{Name: name, Package: ".", Args: append(flags, "-peers", strings.Join(names, ","))})
	}
	return s
}

// TestCluster passes the flag -pipeline on to the servers. With it, testdata/pipeline-deadlock.plan fails.
func TestCluster(t *testing.T) { plaingo.Run(t, cluster(fmt.Sprint("-pipeline=", *pipeline))) }

// TestSnapshotDirectory shows that raft's FileSnapshotStore does not sync the directory of a
// snapshot. A power failure can take its files after the log has been truncated.
func TestSnapshotDirectory(t *testing.T) {
	s := cluster()
	s.JournaledNames = false
	plaingo.ExpectFailure(t, s, "log not found")
}

func TestLocalReads(t *testing.T) { plaingo.ExpectFailure(t, cluster("-localreads"), "linear broken") }
