package integration_test

import (
	"io/fs"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"tornpage/experiments"
	"tornpage/experiments/harness/run"
	"tornpage/faults"
)

// ruledPackages are the folders under engine whose numbered rules need a check.
var ruledPackages = []string{
	"quorum", "cluster", "lake", "ndb", "volume", "querycache",
	"local", "standby", "replica", "compute", "txn", "heap", "btree", "table", "vacuum", "buffer", "pager", "wal",
}

var numberedRule = regexp.MustCompile(`(?m)^//\t([A-Z]+[0-9]+) `)

// statedRules returns "PACKAGE RULE" for each numbered rule in a doc.go.
func statedRules(t *testing.T) (rules []string) {
	engine := os.DirFS("../../../engine")
	for _, root := range ruledPackages {
		before := len(rules)
		require.NoError(t, fs.WalkDir(engine, root, func(path string, _ fs.DirEntry, err error) error {
			dir, isDoc := strings.CutSuffix(path, "/doc.go")
			if err != nil || !isDoc {
				return err
			}
			text, err := fs.ReadFile(engine, path)
			for _, match := range numberedRule.FindAllSubmatch(text, -1) {
				rules = append(rules, dir+" "+string(match[1]))
			}
			return err
		}))
		require.Greater(t, len(rules), before, "engine/%s states no numbered rules", root)
	}
	return rules
}

// checksOf returns the checks that a short run of a scenario reports.
func checksOf(t *testing.T, name string) (checks []string) {
	p := faults.Plan{Scenario: name, Seed: 1, Params: []faults.KV{{Key: "ops", Value: "4"}, {Key: "horizon", Value: "50ms"}}}
	p.Config = []faults.KV{{Key: "reread", Value: "2ms"}}
	r, err := experiments.Run(p, run.Options{})
	require.NoError(t, err)
	for _, v := range r.Verdicts {
		checks = append(checks, v.Check)
	}

	// Some checks of a design appear only in a run that has tested them.
	sc, err := experiments.Find(name)
	require.NoError(t, err)
	for _, c := range sc.Design().Checks {
		checks = append(checks, c.Name)
	}
	return checks
}

func TestEveryRuleHasACheck(t *testing.T) {
	text, err := os.ReadFile("../../testdata/rules.txt")
	require.NoError(t, err)
	var mapped, available []string
	pkg, byScenario := "", map[string][]string{}
	for line := range strings.Lines(string(text)) {
		switch fields := strings.Fields(strings.Trim(line, "[]\r\n")); {
		case len(fields) == 0 || line[0] == '#':
		case line[0] == '[':
			pkg, available = fields[0], nil
			for _, name := range fields[1:] {
				if byScenario[name] == nil {
					byScenario[name] = checksOf(t, name)
				}
				available = append(available, byScenario[name]...)
			}
		default:
			rule := pkg + " " + fields[0]
			mapped = append(mapped, rule)
			require.Greater(t, len(fields), 1, "%s has neither a check nor a reason", rule)
			if fields[1] == "none:" {
				assert.Greater(t, len(fields), 5, "%s needs a reason", rule)
			} else {
				assert.Subset(t, available, fields[1:], "%s names a check that its scenarios do not run", rule)
			}
		}
	}
	assert.ElementsMatch(t, statedRules(t), mapped, "list A is the doc.go files, list B is experiments/testdata/rules.txt")
}
