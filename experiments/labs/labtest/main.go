package labtest

import (
	"encoding/json"
	"fmt"
	"log"
	"os"
	"slices"
	"sync"

	"tornpage/experiments/labs/internal/suite"
	"tornpage/experiments/labs/kit"
)

// Main runs the part that the grader requests on standard input, and exits.
func Main(solutions ...kit.Solution) {
	log.SetFlags(0)
	var request suite.Request
	if err := json.NewDecoder(os.Stdin).Decode(&request); err != nil {
		log.Fatal(err)
	}
	lab, err := suite.Find(request.Lab)
	if err != nil {
		log.Fatal(err)
	}
	i := slices.IndexFunc(lab.Parts, func(p suite.Part) bool { return p.Name == request.Part })
	if i < 0 {
		log.Fatalf("lab %s has no part %s: rebuild tornpage from this checkout", lab.Name, request.Part)
	}
	var exiting sync.Mutex // never unlocked: the first outcome wins
	finish := func(outcome suite.Outcome) {
		exiting.Lock()
		text, err := json.Marshal(outcome)
		if err == nil {
			err = os.WriteFile(request.ResultFile, text, 0o600)
		}
		if err != nil {
			log.Fatal(err)
		}
		os.Exit(0)
	}
	suite.Watch(request.Timeout, func(reason string) { finish(suite.Outcome{Message: reason}) })
	outcome, err := lab.RunPrivate(request.Private, solutions[request.Solution])
	if err == nil && outcome.Passed {
		outcome, err = lab.Run(lab.Parts[i], solutions[request.Solution], request.Seed)
		if n := len(request.Private); n > 0 && outcome.Passed {
			outcome.Message += fmt.Sprintf("; private tests passed: %d", n)
		}
	}
	if err != nil {
		log.Fatal(err)
	}
	outcome.Completed = true
	finish(outcome)
}
