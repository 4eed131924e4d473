//go:build linux && (amd64 || arm64)

package plaingo_test

import (
	"errors"
	"math/rand/v2"
	"net/http"
	"testing"
	"time"

	"tornpage/experiments/simtest/plaingo"
	"tornpage/internal/testtier"
)

// lossyTransport loses one answer in ten, also after the faults, and takes a while to notice.
type lossyTransport struct{}

func (lossyTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	response, err := http.DefaultTransport.RoundTrip(request)
	if err != nil || rand.IntN(10) > 0 {
		return response, err
	}

	response.Body.Close()
	select {
	case <-request.Context().Done():
	case <-time.After(200 * time.Millisecond):
	}
	return nil, errors.New("the answer was lost")
}

func runWithLostAnswers(t *testing.T, s plaingo.Scenario) {
	http.DefaultClient.Transport = lossyTransport{}
	t.Cleanup(func() { http.DefaultClient.Transport = nil })

	s.RecoveryTime = 10 * time.Second
	plaingo.Run(t, s)
}

// Every contract allows an operation to fail now and then, if a repetition succeeds.
func TestLostAnswersPass(t *testing.T) {
	for _, c := range []struct {
		name     string
		scenario plaingo.Scenario
	}{
		{"queue-pop", toy("", queue("pop"))},
		{"queue-prefix", withDurability(plaingo.DurabilityPrefix, toy("nosync", queue("pop")))},
		{"replicas", withFollowers(keyValue(""), "")},
		{"all", everything()},
	} {
		t.Run(c.name, func(t *testing.T) {
			fewSeeds(t)
			runWithLostAnswers(t, c.scenario)
		})
	}
}

// Comparing 300 keys on three servers takes longer than RecoveryTime, and a read fails after that.
func TestLostAnswersOfManyKeys(t *testing.T) {
	testtier.FullOnly(t)
	setFlag(t, "tornpage.plan", "testdata/lost-answers.plan")
	runWithLostAnswers(t, withFollowers(keyValue(""), ""))
}
