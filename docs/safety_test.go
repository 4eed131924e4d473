package docs_test

import (
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"tornpage/internal/reseed"
)

// These tests compare everything that calls full-page writes off safe with the table of full-page-writes.md.

// storageVerdict is a row of that table.
type storageVerdict struct {
	design   string
	settings []string
	unsafe   bool
}

var designOfScenario = regexp.MustCompile(`(?:scenario|hunt) +([a-z]+)/`)

func guideVerdicts(t *testing.T) (verdicts []storageVerdict) {
	page, err := os.ReadFile("full-page-writes.md")
	require.NoError(t, err)
	table, err := section(strings.ReplaceAll(string(page), "\r", ""), "The answer for your storage")
	require.NoError(t, err)

	planLink := regexp.MustCompile(`full-page-writes/[a-z-]+\.plan`)
	storageSetting := regexp.MustCompile(`(fpw|(standby\.)?protection|disk\.sector|disk\.atomic|cow\.fs)=[\w-]+`)
	for _, row := range tableRows(table) {
		evidence := row.cells[slices.Index(row.header, "Shown by")]
		if link := planLink.FindString(evidence); link != "" {
			plan, err := os.ReadFile(link)
			require.NoError(t, err)
			evidence = string(plan)
		}

		v := storageVerdict{"local", storageSetting.FindAllString(evidence, -1), row.cells[1] == "**Unsafe**"}
		if m := designOfScenario.FindStringSubmatch(evidence); m != nil {
			v.design = m[1]
		}
		require.NotEmpty(t, v.settings, row.cells[0])
		verdicts = append(verdicts, v)
	}
	require.NotEmpty(t, verdicts)
	return verdicts
}

// assertSafeInGuide checks that a plan has full-page writes, or a protection that the guide accepts.
func assertSafeInGuide(t *testing.T, text string) {
	match := designOfScenario.FindStringSubmatch(text)
	require.NotNil(t, match, text)
	design := match[1]
	if strings.Contains(text, "fpw=on") || design == "doublewrite" {
		return
	}

	assert.True(t, slices.ContainsFunc(guideVerdicts(t), func(v storageVerdict) bool {
		sameDesign := v.design == "local" || v.design == design
		return !v.unsafe && sameDesign && strings.Contains(text, v.settings[0])
	}), "the guide does not call this safe:\n%s", text)
}

func TestSafetyOfStudiesAndDemo(t *testing.T) {
	binary := buildCommand(t)

	for _, v := range guideVerdicts(t) {
		command := "tornpage study " + v.design + "/tpcb --set keys=1000 --warmup 0s --duration 20ms --seeds 1 --crashes 6 --set " +
			strings.Join(v.settings, " --set ")
		crashFails := func(seed uint64) bool {
			var result struct {
				Arms []struct {
					Crashes struct{ Failures []json.RawMessage }
				}
			}
			study := runFigure(t, binary, t.TempDir(), fmt.Sprint(command, " --seed ", seed))[0]
			require.NoError(t, json.Unmarshal([]byte(study.Text), &result))
			return len(result.Arms[0].Crashes.Failures) > 0
		}

		if v.unsafe {
			reseed.Seed(t, 1, crashFails)
		} else {
			assert.False(t, crashFails(1), command)
		}
	}

	var demo struct {
		Runs []struct{ Class, Plan string }
	}
	require.NoError(t, json.Unmarshal([]byte(runFigure(t, binary, t.TempDir(), "tornpage demo")[0].Text), &demo))
	require.NotEmpty(t, demo.Runs)
	for _, run := range demo.Runs {
		if run.Class == "safe" || run.Class == "repaired" {
			assertSafeInGuide(t, run.Plan)
		}
	}
}

func TestSafetyOfPlaygroundTradeOffs(t *testing.T) {
	text, err := os.ReadFile("../experiments/demo/playground/internal/tradeoff/measurements.json")
	require.NoError(t, err)
	var stored struct {
		Risks [][]struct {
			Damaged, Refused, Corrupt int
			Plan                      string
		}
	}
	require.NoError(t, json.Unmarshal(text, &stored))

	require.NotEmpty(t, stored.Risks)
	for _, risk := range slices.Concat(stored.Risks...) {
		if risk.Damaged+risk.Refused+risk.Corrupt == 0 {
			assertSafeInGuide(t, risk.Plan)
		}
	}
}

// No example may offer large sectors as a protection, unless it also deals with kills.
func TestSafetyOfExamples(t *testing.T) {
	largeSectors := regexp.MustCompile(`.*--(set|vary) disk\.sector=\S*(8192|8KiB|16KiB).*`)
	for name, text := range readPages(t) {
		for _, line := range largeSectors.FindAllString(text, -1) {
			assert.Contains(t, line, "kill", name)
		}
	}
}
