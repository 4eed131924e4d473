package teach

import (
	"bytes"
	"cmp"
	"context"
	"encoding/csv"
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"unicode"

	"github.com/jedib0t/go-pretty/v6/text"
	"github.com/spf13/cobra"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/experiments/labs"
	"tornpage/internal/format"
	"tornpage/internal/outfile"
)

// maxNoteWidth limits each message in a row's note. The JSON has the grader's full output.
const maxNoteWidth = 160

// classGrades is the result of grading a folder of submissions.
type classGrades struct {
	Lab      string         `json:"lab"`
	MaxScore int            `json:"max_score"`
	Students []studentGrade `json:"students"`
	Ignored  []string       `json:"ignored,omitempty"` // entries of the folder that are not students
}

// studentGrade is one row of the table.
type studentGrade struct {
	Student string      `json:"student"`
	Note    string      `json:"note"`
	Results *labs.Grade `json:"results"` // nil if the student was not graded, which differs from 0 points
}

// gradeClass grades one student at a time, so that memory use and time limits are
// those of a single submission.
func gradeClass(a *app.App, c *cobra.Command, course labs.Course, lab labs.Lab, r *roster, f gradeFlags) error {
	class := &classGrades{Lab: lab.Name, Ignored: r.ignored}
	for _, part := range lab.Parts {
		class.MaxScore += part.Points
	}

	var gradingErr, plansErr error
	graded := 0
	step, done := a.Progress(uint64(len(r.students)), "submissions")
	for _, s := range r.students {
		row, err := gradeStudent(c.Context(), course, lab, s, f.Options)
		class.Students = append(class.Students, row)
		gradingErr = cmp.Or(gradingErr, err)
		if row.Results != nil {
			graded++
		}
		if row.Results != nil && f.plans != "" {
			plansErr = cmp.Or(plansErr, savePlans(filepath.Join(f.plans, s.name), row.Results))
		}
		step()
	}
	done()

	// An empty table must not replace the files of an earlier run.
	if gradingErr != nil && graded == 0 {
		return labError(c, gradingErr)
	}

	// The table is printed even if its files could not be written.
	saveErr := errors.Join(plansErr, saveJSON(f.results, class), class.saveCSV(f.csv, lab))
	if !a.JSON {
		class.print(a)
	} else if err := a.PrintJSON(class); err != nil {
		return err
	}
	class.warn(a, graded)

	switch {
	case saveErr != nil:
		return app.Unknown(saveErr, "check --csv, --results and --plans")
	case gradingErr != nil:
		return labError(c, gradingErr)
	case f.csv == "":
		a.Next("add --csv grades.csv to save the table, with the points of each part")
	}
	return nil
}

// gradeStudent always returns a row. An error means that grading itself failed or was interrupted.
func gradeStudent(ctx context.Context, course labs.Course, lab labs.Lab, s student, opt labs.Options) (studentGrade, error) {
	notGraded := func(reason error) studentGrade {
		return studentGrade{Student: s.name, Note: "not graded: " + summarize(reason.Error())}
	}
	dir, err := s.submission(lab)
	if err != nil {
		return notGraded(err), nil
	}

	grade, err := course.Grade(ctx, lab, dir, opt)
	if ctx.Err() != nil { // Ctrl-C also reaches the test process, and may have failed a part
		err = app.ErrInterrupted
	}
	if err != nil {
		return notGraded(err), err
	}

	var notes []string
	if dir != s.path {
		notes = append(notes, "graded the folder "+s.describe(dir))
	}
	if named := labNamedIn(dir); named != "" && named != lab.Name {
		notes = append(notes, "its lab.txt names lab "+named)
	}
	if _, remarks, found := strings.Cut(grade.Output, "\n"); found {
		notes = append(notes, summarize(remarks))
	}
	for _, part := range grade.Tests {
		if part.Score < part.MaxScore && !strings.HasPrefix(part.Output, "not run") {
			notes = append(notes, summarize(part.Name+": "+part.Output))
			break
		}
	}
	return studentGrade{Student: s.name, Note: strings.Join(notes, "; "), Results: grade}, nil
}

// summarize shortens a message to one line.
func summarize(message string) string {
	line := strings.Join(strings.Fields(message), " ")
	return text.Snip(displayName(line), maxNoteWidth, "...")
}

func (g *classGrades) print(a *app.App) {
	t := app.NewTable("student", "score", "note")
	t.SetColumnConfigs(app.AlignRight(2))
	for _, row := range g.Students {
		score := "-"
		if row.Results != nil {
			score = fmt.Sprintf("%d/%d", row.Results.Score, g.MaxScore)
		}
		t.AppendRow([]any{displayName(row.Student), score, row.Note})
	}

	fmt.Fprintf(a.Out, "Lab %s, %s\n\n", g.Lab, format.Plural(len(g.Students), "student"))
	a.Print(t)
}

// warn reports everything in the folder that has no grade.
func (g *classGrades) warn(a *app.App, graded int) {
	var ignored []string
	for _, name := range g.Ignored {
		ignored = append(ignored, displayName(name))
	}
	if len(ignored) > 0 {
		a.Warn("ignored, because not a student's folder: %s", format.List(ignored))
	}
	if graded < len(g.Students) {
		a.Warn("graded only %d of %s; the notes say why", graded, format.Plural(len(g.Students), "student"))
	}
}

// saveCSV writes the table to file, unless that is "". A student who was not graded has empty points.
func (g *classGrades) saveCSV(file string, lab labs.Lab) error {
	if file == "" {
		return nil
	}

	header := []string{"student", "score", "max_score"}
	for _, part := range lab.Parts {
		header = append(header, part.Name)
	}
	records := [][]string{append(header, "note")}
	for _, row := range g.Students {
		score, points := "", make([]string, len(lab.Parts))
		if row.Results != nil {
			score = strconv.Itoa(row.Results.Score)
			for i, part := range row.Results.Tests {
				points[i] = strconv.Itoa(part.Score)
			}
		}
		record := append([]string{textCell(displayName(row.Student)), score, strconv.Itoa(g.MaxScore)}, points...)
		records = append(records, append(record, textCell(row.Note)))
	}

	var buffer bytes.Buffer
	if err := csv.NewWriter(&buffer).WriteAll(records); err != nil {
		return err
	}
	table := buffer.String()
	if strings.ContainsFunc(table, func(r rune) bool { return r > unicode.MaxASCII }) {
		table = "\ufeff" + table // without a byte order mark, Excel does not assume UTF-8
	}
	return outfile.WriteBytes(file, []byte(table))
}

var (
	numberOrDate = regexp.MustCompile(`^\s*\d[\d\s.,:/%eE+-]*$`)
	plainInteger = regexp.MustCompile(`^[1-9]\d{0,10}$`) // longer ones are shown with an exponent
)

// textCell is format.CSVText, and also puts an apostrophe before text that a spreadsheet would reformat.
// An ordinary student number stays as it is, for a gradebook's import.
func textCell(s string) string {
	if numberOrDate.MatchString(s) && !plainInteger.MatchString(s) {
		return "'" + s
	}
	return format.CSVText(s)
}
