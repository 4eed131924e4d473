package bundle

import (
	"slices"
	"strings"

	"tornpage/faults"
	"tornpage/internal/textin"
)

// Input is a file that a user supplied: a bundle, or a plan alone.
type Input struct {
	Plan   faults.Plan
	Bundle *Bundle // nil for a plan

	file     string
	planText string // with the file's line numbers
}

// ReadInput parses a bundle or a plan; file names it in errors. normalize, if set, corrects the plan's spelling.
func ReadInput(file string, data []byte, normalize func(faults.Plan) (faults.Plan, error)) (*Input, error) {
	in := &Input{file: file}
	err := in.parse(data)
	if err != nil {
		return nil, err
	}
	if normalize == nil {
		return in, nil
	}
	if in.Plan, err = normalize(in.Plan); err != nil {
		return nil, in.Locate(err)
	}
	if in.Bundle != nil {
		in.Bundle.Plan = in.Plan
	}
	return in, nil
}

func (in *Input) parse(data []byte) (err error) {
	if !Is(data) {
		in.planText = string(data)
		in.Plan, err = faults.Parse(in.file, in.planText)
		return err
	}
	sections, err := splitSections(in.file, data)
	if err == nil {
		in.Bundle, err = readSections(in.file, sections)
	}
	if err != nil {
		return err
	}
	s := sections[slices.IndexFunc(sections, func(s *section) bool { return s.name == planSection })]
	in.Plan, in.planText = in.Bundle.Plan, strings.Repeat("\n", s.before)+s.text
	return nil
}

// Locate adds the file name to an error about the plan, and the line if the
// error concerns one setting or step.
func (in *Input) Locate(err error) error { return faults.Locate(in.file, in.planText, err) }

// Is reports whether data holds a bundle, judging by its header line.
func Is(data []byte) bool {
	const headBytes = 4096
	head, err := textin.Decode(string(data[:min(len(data), headBytes)]))
	return err == nil && strings.HasPrefix(firstLine(head), header)
}
