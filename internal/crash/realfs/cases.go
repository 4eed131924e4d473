package realfs

import (
	"bytes"
	_ "embed"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Case is a script and the states that it left on one file system.
type Case struct {
	FileSystem   string // ext4, xfs or btrfs
	IsKill       bool   // the process was killed, and the power stayed on
	Script       Script
	Observations []Observation
}

// Observation is the state of the files after one power failure or kill.
type Observation struct {
	Done    int    // number of steps that had returned
	Running bool   // the next step had begun
	State   string // see Describe
}

const killSuffix = ", kill"

// String returns the case in the form that ParseCases reads.
func (c Case) String() string {
	text := c.FileSystem
	if c.IsKill {
		text += killSuffix
	}

	text += fmt.Sprintf(": %v\n", c.Script)
	for _, o := range c.Observations {
		if o.Running {
			text += fmt.Sprintf("\tduring %d %s\n", o.Done+1, o.State)
		} else {
			text += fmt.Sprintf("\tafter %d %s\n", o.Done, o.State)
		}
	}
	return text
}

// parseCases reads what Case.String wrote, and skips comments.
func parseCases(text string) (cases []Case, err error) {
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		if line == "" || line[0] == '#' {
			continue
		}
		if fileSystem, script, ok := strings.Cut(line, ": "); ok {
			fileSystem, isKill := strings.CutSuffix(fileSystem, killSuffix)
			cases = append(cases, Case{FileSystem: fileSystem, IsKill: isKill, Script: ParseScript(script)})
			continue
		}
		var when string
		var o Observation
		_, err := fmt.Sscan(line, &when, &o.Done)
		brace := strings.IndexByte(line, '{')
		if err != nil || brace < 0 || len(cases) == 0 {
			return nil, fmt.Errorf("%q is neither a script nor an observation of one", line)
		}
		o.State, o.Running = line[brace:], when == "during"
		if o.Running {
			o.Done--
		}
		last := &cases[len(cases)-1]
		last.Observations = append(last.Observations, o)
	}
	return cases, nil
}

//go:embed known.txt
var known string

// Known returns the cases in known.txt, and those in the files that match the pattern in the
// environment variable REALFS_CASES.
func Known() ([]Case, error) {
	files, err := filepath.Glob(os.Getenv("REALFS_CASES"))
	if err != nil {
		return nil, err
	}
	text := []byte(known)
	for _, file := range files {
		more, err := os.ReadFile(file)
		if err != nil {
			return nil, err
		}
		text = append(text, more...)
	}
	return parseCases(string(text))
}

// File is a file or directory in a state.
type File struct {
	Path string
	Mode fs.FileMode
	Data []byte
	Time byte // the Fill of the step that set a file's modification time, or 0 if that was not observed
}

// Describe returns a state as text, such as "{a=512A88o d/ d/c*=100_}". Content is
// run-length encoded, "_" is a zero byte, and "*" marks a file with ChangedMode. "@B" after
// the content means that the second step set the file's modification time.
func Describe(files []File) string {
	slices.SortFunc(files, func(a, b File) int { return strings.Compare(a.Path, b.Path) })
	var words []string
	for _, f := range files {
		switch {
		case f.Mode.IsDir():
			words = append(words, f.Path+"/")
		case f.Mode.Perm() == ChangedMode:
			words = append(words, f.Path+"*="+runLengths(f.Data))
		default:
			words = append(words, f.Path+"="+runLengths(f.Data))
		}
		if f.Time != 0 && !f.Mode.IsDir() {
			words[len(words)-1] += "@" + string(f.Time)
		}
	}
	return "{" + strings.Join(words, " ") + "}"
}

func runLengths(data []byte) string {
	var text []byte
	for len(data) > 0 {
		fill, n := data[0], 1
		for n < len(data) && data[n] == fill {
			n++
		}
		text = fmt.Appendf(text, "%d%c", n, fill)
		data = data[n:]
	}
	return string(bytes.ReplaceAll(text, []byte{0}, []byte("_")))
}

var runSyntax = regexp.MustCompile(`([0-9]+)([^0-9])`)

// ParseState is the inverse of Describe.
func ParseState(state string) (files []File) {
	for word := range strings.FieldsSeq(strings.Trim(state, "{}")) {
		name, runs, _ := strings.Cut(word, "=")
		f := File{Path: strings.TrimRight(name, "/*"), Mode: 0o644}
		if strings.HasSuffix(name, "/") {
			f.Mode = fs.ModeDir
		} else if strings.HasSuffix(name, "*") {
			f.Mode = ChangedMode
		}
		if _, step, hasTime := strings.Cut(runs, "@"); hasTime {
			f.Time = step[0]
		}
		for _, run := range runSyntax.FindAllStringSubmatch(runs, -1) {
			length, _ := strconv.Atoi(run[1]) // digits
			f.Data = append(f.Data, bytes.Repeat([]byte(strings.ReplaceAll(run[2], "_", "\x00")), length)...)
		}
		files = append(files, f)
	}
	return files
}
