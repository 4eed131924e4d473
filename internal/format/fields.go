package format

import (
	"cmp"
	"fmt"
	"reflect"
	"strings"
	"unicode"
)

// Namer prints values that have a meaning only in one deployment, such as node numbers. It returns "" for other values.
type Namer func(value any) string

// Message prints a decoded message: its type, followed by its Fields.
func Message(kind string, message any, name Namer) string {
	return strings.TrimSuffix(kind+", "+Fields(message, name), ", ")
}

// Fields prints the exported fields of a struct that are not zero, as in "term 2, commit LSN 0/1FD8".
// The tag `text:"NAME"` renames a field, and `text:"-"` hides it. name may be nil.
func Fields(message any, name Namer) string {
	v := reflect.Indirect(reflect.ValueOf(message))

	var parts []string
	for field, value := range v.Fields() {
		label := field.Tag.Get("text")
		if label == "-" || !field.IsExported() || value.IsZero() {
			continue
		}

		label = cmp.Or(label, Words(field.Name))
		switch text := valueText(value, name); {
		case text == "":
		case field.Anonymous:
			parts = append(parts, Fields(value.Interface(), name))
		case value.Kind() == reflect.Bool:
			parts = append(parts, label)
		default:
			parts = append(parts, label+" "+text)
		}
	}
	return strings.Join(parts, ", ")
}

// valueText prints the value of a field, or returns "" if it is empty.
func valueText(v reflect.Value, name Namer) string {
	if name != nil {
		if text := name(v.Interface()); text != "" {
			return text
		}
	}

	switch value := v.Interface().(type) {
	case fmt.Stringer:
		return value.String()
	case []byte:
		if len(value) == 0 {
			return ""
		}
		return "of " + Plural(len(value), "byte")
	}

	switch reflect.Indirect(v).Kind() {
	case reflect.Struct:
		return enclose("(", Fields(v.Interface(), name), ")")
	case reflect.Slice:
		const shown = 8 // the last ones, which in a history are the newest
		var items []string
		if v.Len() > shown {
			items = append(items, fmt.Sprintf("(%d more)", v.Len()-shown))
		}
		for i := max(0, v.Len()-shown); i < v.Len(); i++ {
			items = append(items, valueText(v.Index(i), name))
		}
		return enclose("[", strings.TrimSpace(strings.Join(items, " ")), "]")
	}
	return fmt.Sprint(v)
}

func enclose(left, text, right string) string {
	if text == "" {
		return ""
	}
	return left + text + right
}

// Words splits a Go name and keeps its acronyms: "CommitLSN" becomes "commit LSN".
func Words(name string) string {
	isLower := func(i int) bool { return 0 <= i && i < len(name) && unicode.IsLower(rune(name[i])) }

	var words strings.Builder
	for i, letter := range name {
		if i > 0 && !isLower(i) && (isLower(i-1) || isLower(i+1)) {
			words.WriteByte(' ')
		}
		if isLower(i + 1) {
			letter = unicode.ToLower(letter)
		}
		words.WriteRune(letter)
	}
	return words.String()
}
