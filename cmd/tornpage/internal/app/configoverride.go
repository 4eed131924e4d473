package app

import (
	"fmt"
	"slices"
	"strings"

	"tornpage/cmd/tornpage/internal/pgconf"
	"tornpage/experiments"
	"tornpage/experiments/study"
	"tornpage/faults"
)

// levelSettings returns the settings of each level of the factors, without copying them.
func levelSettings(factors []study.Factor) (lists [][]faults.KV) {
	for _, factor := range factors {
		for _, level := range factor.Levels {
			lists = append(lists, level.Settings)
		}
	}
	return lists
}

// respell rewrites PostgreSQL's keywords in --set and --vary, in place.
func respell(set []faults.KV, factors []study.Factor) {
	for _, settings := range append(levelSettings(factors), set) {
		for i, kv := range settings {
			settings[i] = pgconf.Respell(kv)
		}
	}
}

func knownKeys() []string {
	params, config := experiments.Catalog().Keys()
	return slices.Concat(params, config)
}

// needsTranslation reports whether --set or --vary has a parameter that only the reader of files understands.
func needsTranslation(set []faults.KV, factors []study.Factor) bool {
	known := knownKeys()
	needs := func(kv faults.KV) bool { return pgconf.NeedsTranslation(kv, known) }
	return slices.ContainsFunc(slices.Concat(append(levelSettings(factors), set)...), needs)
}

// checkVaried refuses a PostgreSQL parameter that can be set, but has no setting of its own to vary.
func checkVaried(factors []study.Factor) error {
	for _, kv := range slices.Concat(levelSettings(factors)...) {
		p, isParameter := pgconf.Override("--vary", kv)
		if _, isSetting := (faults.Aliases{}).Key(kv.Key, knownKeys()); isParameter && !isSetting && !p.OnlyDerives() {
			return fmt.Errorf("%s cannot be varied, because it has no setting of its own; give it with --set, in one study for each value", kv.Key)
		}
	}
	return nil
}

// overrideParameters removes the varied parameters from those of the files, and moves the
// PostgreSQL parameters of set to their end.
func overrideParameters(parameters []pgconf.Parameter, set *[]faults.KV, factors []study.Factor) []pgconf.Parameter {
	// A line can reach a second setting, which the levels would not replace: bgwriter_lru_maxpages = 0
	// changes the background writer's delay.
	varied := slices.Concat(levelSettings(factors)...)
	for _, kv := range varied {
		if override, ok := pgconf.Override("--vary", kv); ok {
			parameters = slices.DeleteFunc(parameters, func(p pgconf.Parameter) bool { return p.Name == override.Name })
		}
	}

	// A protection replaces what the files say about images, but must not replace a --set.
	hasProtection := slices.ContainsFunc(append(varied, *set...), func(kv faults.KV) bool {
		return strings.EqualFold(kv.Key, "protection")
	})
	*set = slices.DeleteFunc(*set, func(kv faults.KV) bool {
		p, ok := pgconf.Override("--set", kv)
		concernsImages := p.Name == "full_page_writes" || p.Name == "wal_compression"
		if !ok || hasProtection && concernsImages {
			return false
		}

		parameters = append(parameters, p)
		return true
	})
	return parameters
}
