package pgconf

import (
	_ "embed"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
)

//go:embed parameters.txt
var parameterList string

// rule is one entry of parameters.txt, which describes its syntax.
type rule struct {
	scopes []string
	reason string

	isNumber bool
	unit     string
	accepted string
	unless   Quantity
}

var rulesByName = sync.OnceValue(func() map[string][]rule {
	entry := regexp.MustCompile(`^([\w.*]+)(:\w*)?(=.*?)?(?:,unless=(\w+))?$`)
	rules := map[string][]rule{}

	for _, paragraph := range strings.Split(parameterList, "\n\n")[1:] {
		heading, entries, _ := strings.Cut(paragraph, "\n")
		scopes, reason, _ := strings.Cut(heading, ": ")
		for _, text := range strings.Fields(entries) {
			m := entry.FindStringSubmatch(text)
			r := rule{scopes: strings.Fields(scopes), reason: reason, accepted: "(?s).*", unless: Quantity(m[4])}
			r.unit, r.isNumber = strings.CutPrefix(m[2], ":")
			if m[3] != "" {
				r.accepted = m[3][1:]
			}
			rules[m[1]] = append(rules[m[1]], r)
		}
	}
	return rules
})

// rulesFor returns the rules of a parameter, or else those of its extension.
func rulesFor(name string) []rule {
	if extension, _, isDotted := strings.Cut(name, "."); isDotted && rulesByName()[name] == nil {
		name = extension + ".*"
	}
	return rulesByName()[name]
}

func (r rule) accepts(value string) bool {
	if !r.isNumber {
		if spelled, isBool := readBool(value); isBool && (r.accepted == "on" || r.accepted == "off") {
			value = spelled
		}
		return regexp.MustCompile(`(?i)^(` + r.accepted + `)$`).MatchString(value)
	}

	n, isValid := r.number(value)
	return isValid && slices.ContainsFunc(strings.Split(r.accepted, "|"), func(interval string) bool {
		from, to, isRange := strings.Cut(interval, "..")
		least, _ := strconv.ParseFloat(from, 64)
		most, err := strconv.ParseFloat(to, 64)
		if err != nil {
			most = math.Inf(1)
		}
		return n == least || isRange && least <= n && n <= most
	})
}

// number returns a value in the parameter's base unit.
func (r rule) number(value string) (n float64, isValid bool) {
	units := memoryUnits
	if r.unit == "s" || r.unit == "ms" {
		units = timeUnits
	}

	text, isValid := fractional(units, r.unit)(value)
	n, _ = strconv.ParseFloat(text, 64)
	return n, isValid
}
