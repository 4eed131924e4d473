package history

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Harnesses other than Jepsen report an operation's failure in fields of their own. The names
// are compared in lower case, without punctuation and without a leading "is".
var (
	successFlags = []string{"ok", "success", "successful", "succeeded", "committed", "applied", "acked", "acknowledged", "completed"}
	failureFlags = []string{"fail", "failed", "aborted", "rejected", "timedout", "timeout", "unknown", "indeterminate",
		"cancelled", "canceled", "rolledback"}
	errorFields  = regexp.MustCompile(`^(err|error|errors|errno|exception|failure)(msg|message|code|text|type)?$`)
	statusFields = []string{"status", "statuscode", "httpstatus", "code", "outcome", "result", "state", "response", "output"}
	exitFields   = []string{"exitcode", "exitstatus", "returncode", "rc", "sqlstate"} // zero means success
	failureWords = regexp.MustCompile(`fail|err|abort|time.?out|timed.?out|unknown|^info$|indeterminate|` +
		`reject|refus|cancel|unavailable|rollback|rolled|conflict|denied`)
	punctuation = strings.NewReplacer("_", "", "-", "", "?", "")
)

// failureField is a field, other than type, that says that an operation did not succeed.
type failureField struct {
	text       string // as "ok: false"; "" if there is none
	isDefinite bool   // a flag; an error message can also accompany a success, such as "not found"
}

func fieldKey(name string) string { return strings.TrimPrefix(punctuation.Replace(name), "is") }

func isTrue(word string) bool  { return word == "true" || word == "1" || word == "yes" }
func isFalse(word string) bool { return word == "false" || word == "0" || word == "no" }

// noteOtherField examines a field that the check does not use.
func (e *event) noteOtherField(name string, v value) {
	failure := findFailure(name, v, false)
	e.failure = e.failure.or(failure)
	if failure.text == "" && !reportsSuccess(name, v) && len(e.unknownFields) <= maxNamedFields {
		e.unknownFields = append(e.unknownFields, name)
	}
}

// reportsSuccess reports whether a field is known to say that nothing went wrong.
func reportsSuccess(name string, v value) bool {
	key, word := fieldKey(name), v.word()
	switch {
	case slices.Contains(successFlags, key):
		return isTrue(word)
	case slices.Contains(failureFlags, key):
		return isFalse(word) || v.isNil()
	case slices.Contains(statusFields, key):
		return word == "ok" || word == "success" || word == "200"
	case slices.Contains(exitFields, key):
		return v.isNil() || strings.Trim(word, "0") == ""
	case errorFields.MatchString(key):
		return v.isNil() || isFalse(word) || slices.Contains([]string{"", "[]", "{}", "ok", "none"}, word)
	}
	return false
}

// findFailure examines a field, and the fields directly inside it.
func findFailure(name string, v value, isNested bool) failureField {
	key, word := fieldKey(name), v.word()
	code, _ := strconv.Atoi(word)

	isSuccessFlag := slices.Contains(successFlags, key)
	isDefinite := isSuccessFlag && isFalse(word) || slices.Contains(failureFlags, key) && isTrue(word)
	isDefinite = isDefinite && !(key == "timeout" && word == "1") // a duration
	isHTTPError := code >= 400 && code < 600 && (strings.Contains(key, "status") || key == "code")
	isBadStatus := slices.Contains(statusFields, key) && !v.isCollection() &&
		(failureWords.MatchString(word) || word == "false" || isHTTPError)
	isError := (errorFields.MatchString(key) || slices.Contains(exitFields, key)) && !reportsSuccess(name, v)
	if isDefinite || isBadStatus || isError || isSuccessFlag && v.isNil() {
		return failureField{fmt.Sprintf("%s: %s", shorten(name, 40), shorten(v.String(), 40)), isDefinite}
	}

	var found failureField
	if !isNested && v.isMap() {
		for field := range slices.Chunk(slices.Collect(v.items()), 2) {
			found = found.or(findFailure(field[0].word(), field[len(field)-1], true))
		}

		// A flag in a map such as "debug" may be about something else, so it does not overrule a type.
		found.isDefinite = found.isDefinite && slices.Contains(statusFields, key)
	}
	return found
}

// or returns the clearer of two reports.
func (f failureField) or(other failureField) failureField {
	if other.isDefinite && !f.isDefinite {
		return other
	}
	return cmp.Or(f, other)
}

// rejectUntypedFailures refuses an operation that would count as a success although a field says
// otherwise. Such a field does not say whether the operation may still take effect, and a wrong
// guess would give a wrong verdict.
func (f *file) rejectUntypedFailures(events []*event) error {
	warned := false
	for _, e := range events {
		switch {
		case e.failure.text == "" || e.kind != "" && e.kind != "ok":
		case e.kind == "" || e.failure.isDefinite:
			return lineError(e.line, "the field %s reports a failure; set the field type to fail if the operation had no effect, "+
				"or to info if it may have had one", e.failure.text)
		case !warned:
			warned = true
			f.warn("line %d has the type ok and the field %s; every operation of type ok counts as a success", e.line, e.failure.text)
		}
	}
	return nil
}

// maxNamedFields is the number of unknown fields that a warning lists.
const maxNamedFields = 8

// warnAboutUnknownFields names the ignored fields of the events that do not count as failures. No
// list of names can cover every harness's way to report one.
func (f *file) warnAboutUnknownFields(events []*event) {
	var names []string
	firstLine := 0
	for _, e := range events {
		if e.kind == "fail" || e.kind == "info" {
			continue
		}
		for _, name := range e.unknownFields {
			if name = strconv.Quote(shorten(name, 40)); len(names) <= maxNamedFields && !slices.Contains(names, name) {
				names, firstLine = append(names, name), cmp.Or(firstLine, e.line)
			}
		}
	}
	if len(names) == 0 {
		return
	}

	if len(names) > maxNamedFields {
		names[maxNamedFields] = "and others"
	}
	f.warn("unknown fields were ignored, the first at line %d: %s; if one reports a failure, set the field type to fail or info",
		firstLine, strings.Join(names, ", "))
}
