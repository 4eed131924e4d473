package history

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"tornpage/checkers/isolation"
)

// symbols numbers a file's keys, values and processes for the checkers. The numbers
// exceed any line number or count, so expand can find them in a checker's message.
type symbols struct {
	texts   []string
	numbers map[string]uint64
}

const firstSymbol = 1_000_000_000

// onlyKey names the register of a history without keys.
const onlyKey = "the register"

var symbolPattern = regexp.MustCompile(`1\d{9}`)

func (s *symbols) add(text string) uint64 {
	s.texts = append(s.texts, text)
	return firstSymbol + uint64(len(s.texts)-1)
}

func (s *symbols) intern(v value) uint64 {
	text := v.String()
	number := s.numbers[text]
	if number == 0 {
		number = s.add(text)
		s.numbers[text] = number
	}
	return number
}

func (s *symbols) full(number uint64) string { return s.texts[number-firstSymbol] }

func (s *symbols) text(number uint64) string { return shorten(s.full(number), 60) }

// expand replaces the numbers in a message by the file's own words.
func (s *symbols) expand(message string) string {
	if s == nil {
		return message
	}
	message = strings.ReplaceAll(message, fmt.Sprint("key ", s.numbers[onlyKey]), onlyKey)
	return symbolPattern.ReplaceAllStringFunc(message, func(digits string) string {
		number, _ := strconv.ParseUint(digits, 10, 64)
		return s.text(number)
	})
}

func shorten(text string, runes int) string {
	if short := fmt.Sprintf("%.*s", runes, text); short != text {
		return short + "..."
	}
	return text
}

func (f *file) readForeign(text string, opt Options) error {
	initial, _, err := cutValue(cmp.Or(opt.Initial, "nil"))
	if err != nil {
		return fmt.Errorf("initial value %q: %w", opt.Initial, err)
	}
	events, err := f.readEvents(text)
	if err != nil {
		return err
	}
	if f.foreign, err = f.readOperations(events); err != nil {
		return err
	}
	f.names = &symbols{numbers: map[string]uint64{}}
	f.assignClients(f.foreign)
	switch {
	case !slices.ContainsFunc(f.foreign, func(o *operation) bool { return isTransaction(o.f, o.value) }):
		return f.convertRegisters(f.foreign, initial, opt)
	case f.untimed && opt.Order == isolation.RealTime:
		return errors.New("the file has no invocations, so the real-time order is unknown; choose a level without it")
	}
	return f.convertTransactions(f.foreign, initial)
}

// findOperation returns an operation as the file has it.
func (f *file) findOperation(id int64) Operation {
	for _, o := range f.foreign {
		if o.id == id {
			label := map[bool]string{false: "op ", true: "T"}[f.transactions != nil]
			return Operation{o.id, o.line, shorten(fmt.Sprintf("%s%d, %v", label, o.id, o), 300), o.call, o.end}
		}
	}
	return f.source[id]
}
