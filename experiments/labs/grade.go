package labs

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"strings"
	"unicode"

	"tornpage/experiments/labs/internal/rules"
	"tornpage/experiments/labs/internal/suite"
)

// Grade is a submission's result. Its JSON form is Gradescope's results.json.
type Grade struct {
	Score            int         `json:"score"`
	MaxScore         int         `json:"-"`
	Output           string      `json:"output"`
	OutputFormat     string      `json:"output_format"`
	TestOutputFormat string      `json:"test_output_format"`
	Tests            []PartGrade `json:"tests"`
}

// PartGrade is the result of one part.
type PartGrade struct {
	Name     string `json:"name"`
	Score    int    `json:"score"`
	MaxScore int    `json:"max_score"`
	Status   string `json:"status"` // "passed" or "failed"
	Output   string `json:"output"`
	Plan     string `json:"-"` // of the failing run; it holds a hidden seed
}

func (g *Grade) add(part suite.Part, outcome suite.Outcome) {
	result := PartGrade{Name: part.Name, MaxScore: part.Points, Status: "failed", Output: printable(outcome.Message), Plan: outcome.Plan}
	if outcome.Passed {
		result.Score, result.Status = part.Points, "passed"
	}
	g.Score += result.Score
	g.MaxScore += result.MaxScore
	g.Tests = append(g.Tests, result)
}

// printable limits text that a submission can influence, and removes control characters.
func printable(text string) string {
	return strings.Map(func(r rune) rune {
		if r != '\n' && !unicode.IsPrint(r) {
			return ' '
		}
		return r
	}, text[:min(len(text), 4000)])
}

// Grade runs the checkout's tests on the submission in dir, which it does not
// modify. A bad submission gets a low grade; an error means that grading itself failed.
func (c Course) Grade(ctx context.Context, lab Lab, dir string, opt Options) (*Grade, error) {
	if _, err := os.ReadDir(dir); err != nil {
		return nil, err
	}
	if abs, _ := filepath.Abs(dir); abs == c.root {
		return nil, fmt.Errorf("%s cannot be both the submission and the checkout that holds the tests", dir)
	}
	p, err := c.newProgram(ctx)
	if err != nil {
		return nil, err
	}
	defer p.remove()
	notes, err := c.compileSubmission(ctx, p, lab, dir)
	rejected := errors.Is(err, errRejected)
	if rejected {
		notes += "\n" + printable(err.Error())
	} else if err != nil {
		return nil, err
	}
	grade := &Grade{Output: "Lab " + lab.Name + notes, OutputFormat: "text", TestOutputFormat: "text"}
	correct := true
	for _, part := range lab.Parts {
		var outcome suite.Outcome
		switch {
		case rejected:
			outcome.Message = "not run: " + errRejected.Error()
		case part.IsBudget() && !correct:
			outcome.Message = "not run: budgets count only when all correctness parts pass"
		default:
			if outcome, err = p.run(ctx, 0, lab, part, opt); err != nil {
				return nil, err
			}
		}
		correct = correct && (outcome.Passed || part.IsBudget())
		grade.add(part, outcome)
		opt.step()
	}
	return grade, nil
}

// compileSubmission links the submission's own Go files with the original provided
// files. notes has a line for each provided file that differs from the original.
func (c Course) compileSubmission(ctx context.Context, p *program, lab Lab, dir string) (notes string, err error) {
	sources, err := rules.ReadSources(dir)
	if err != nil {
		return "", fmt.Errorf("%w: %w", errRejected, err)
	}
	if len(sources) == 0 {
		return "", fmt.Errorf("%w: there are no Go files at the top level of the submission", errRejected)
	}
	for _, file := range lab.Provided {
		name := path.Base(file)
		submitted := strings.ReplaceAll(sources[name], "\r\n", "\n")
		if err := c.load(sources, skeletonsDir, file); err != nil {
			return "", err
		}
		if submitted != "" && submitted != sources[name] {
			notes += fmt.Sprintf("\n%s is a provided file; the grader used its own version", name)
		}
	}
	if _, err := p.add(ctx, lab, sources); err != nil {
		return notes, err
	}
	return notes, p.link(ctx)
}
