package integration_test

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments"
	"tornpage/experiments/harness/setting"
	"tornpage/experiments/scenario"
	"tornpage/faults"
)

const (
	referencePath     = "../../../docs/settings.md"
	rewriteReference  = "go test ./experiments/internal/integration -run TestSettingsReference -rewrite"
	everyScenario     = "all"
	goServersScenario = "plaingo"
)

const referenceIntroduction = "# Settings reference\n\n<!-- Generated; do not edit. To update: " + rewriteReference + " -->\n\n" +
	"Give a setting as `--set KEY=VALUE`, or in a [plan](plans.md) on the line that the column \"Line\" names. `tornpage list SCENARIO --all` prints the\n" +
	"settings of one scenario, with the values that seeds draw and its workload's own defaults for studies. A setting that does not\n" +
	"apply to the scenario gives a warning.\n\n" +
	"Defaults are tiny, so that short runs reach evictions, page splits and checkpoints. Default timeouts and leases grow on a slow network.\n" +
	"Benchmark runs use the realistic value in parentheses,\n" +
	"unless a study takes it from [its server](studies.md#the-server).\n" +
	"A PostgreSQL name is accepted in place of the key, with PostgreSQL's units: `shared_buffers=1MB` means `pool.pages=128`.\n"

// topic is a section of the reference. A setting belongs to the topic with the longest prefix of its key.
type topic struct {
	title    string
	prefixes string // separated by spaces
	note     string
}

var topics = []topic{
	{title: "Clients and their operations",
		prefixes: "clients ops only reroute after think stress horizon timeout demand keys group writes mix table deletes drain reread value. rate soak history."},
	{title: "Scheduling and replay", prefixes: "sched seed. fork."},
	{title: "Go servers", prefixes: "goroutines. statements. gc. hold. sigterm tcp. load. recovery.short fs.",
		note: "Plans that [`plaingo`](tools/plaingo.md) saves have these settings, beside those for clients, scheduling, disks and the network.\n" +
			"A key such as `app.NAME` holds the value of one of the test's own `Scenario.Settings`.\n" +
			"The keys `fs.commit`, `fs.sync-errors`, `recovery.probes` and `recovery.shutdown` are accepted and have no effect."},
	{title: "Protection against torn pages",
		prefixes: "fpw protection checksums disk.sector disk.atomic kill. cow. doublewrite. wal.compression wal.log-hints basebackup. zero-damaged"},
	{title: "WAL and checkpoints", prefixes: "wal. checkpoint. synchronous-commit xid. reserve"},
	{title: "Recovery and restarts", prefixes: "redo. recovery. restart. trust-cache sync-retry"},
	{title: "Buffer pool", prefixes: "pool. writer. status."},
	{title: "Tables, indexes and vacuum", prefixes: "row. rows. heap. tree. fill hints vacuum. analyze."},
	{title: "CPU", prefixes: "cores cpu. costs cost.cpu"},
	{title: "Disks and page cache", prefixes: "disk. cost.disk encryption"},
	{title: "Network", prefixes: "net. cost.net"},
	{title: "Benchmark runs", prefixes: "measure warmup duration prewarm load.vacuum verify window client."},
	{title: "Built-in workloads", prefixes: "tpcb. tpcc. sysbench. ingest. mixed. isolation. sqlgen."},
	{title: "Your own SQL", prefixes: "sql."},
	{title: "The workload of a calibration", prefixes: "observed."},
	{title: "Standbys and failover", prefixes: "standby. streaming. disk.standby. wal.held feedback. cluster. mirrored. disk.volume."},
	{title: "Log server", prefixes: "remote. disk.log."},
	{title: "Quorum storage and its backups", prefixes: "quorum. disk.hotlog. disk.pages. backup restore."},
	{title: "Lazy loading from a snapshot", prefixes: "lazy."},
	{title: "Safekeepers and pageservers", prefixes: "lake. disk.safekeeper. disk.pageserver."},
	{title: "NDB Cluster", prefixes: "ndb."},
	{title: "Query cache", prefixes: "cache. cache_ memory_cache_ memqcache_"},
}

// documentedSetting is a setting with the scenarios that accept it, such as "lake/*" or "*/tpcb".
type documentedSetting struct {
	scenario.Setting
	scenarios []string
}

// TestSettingsReference keeps docs/settings.md up to date with the declarations.
func TestSettingsReference(t *testing.T) {
	byTopic := map[string][]documentedSetting{}
	for _, s := range declaredSettings() {
		title := topicOf(s.Key)
		require.NotEmpty(t, title, "add the setting %s to one of the topics", s.Key)
		byTopic[title] = append(byTopic[title], s)
	}

	want := referenceIntroduction
	for _, topic := range topics {
		want += topic.section(byTopic[topic.title])
	}

	if flag.Lookup("rewrite").Value.String() == "true" { // datadriven's flag
		require.NoError(t, os.WriteFile(referencePath, []byte(want), 0o644))
	}
	got, err := os.ReadFile(referencePath)
	require.NoError(t, err)
	require.True(t, strings.ReplaceAll(string(got), "\r\n", "\n") == want, "%s is out of date; run: %s", referencePath, rewriteReference)
}

// declaredSettings returns each setting once, in the order of the declarations.
func declaredSettings() (all []documentedSetting) {
	add := func(pattern string, settings []scenario.Setting) {
		for _, s := range settings {
			i := slices.IndexFunc(all, func(d documentedSetting) bool { return d.Key == s.Key })
			if i < 0 {
				all = append(all, documentedSetting{s, []string{pattern}})
			} else if known := all[i].scenarios; known[0] != everyScenario && !slices.Contains(known, pattern) {
				all[i].scenarios = append(known, pattern)
			}
		}
	}

	add(everyScenario, scenario.Universal())
	for _, d := range experiments.Designs() {
		add(d.Name+"/*", d.Settings)
	}
	for _, w := range experiments.Workloads() {
		add("*/"+w.Name, w.Settings)
	}
	add(goServersScenario, setting.Declare(setting.ReadGoServers))
	return all
}

func topicOf(key string) (title string) {
	longest := 0
	for _, topic := range topics {
		for prefix := range strings.FieldsSeq(topic.prefixes) {
			if strings.HasPrefix(key, prefix) && len(prefix) > longest {
				title, longest = topic.title, len(prefix)
			}
		}
	}
	return title
}

// section returns the heading and the table of a topic. The table has a column for the scenarios only if they differ.
func (t topic) section(settings []documentedSetting) string {
	columns := []string{"Key", "Line", "Default", "Values", "Meaning"}
	note, first := t.note, settings[0].appliesTo()
	differ := slices.ContainsFunc(settings, func(s documentedSetting) bool { return s.appliesTo() != first })
	if differ {
		columns = append(columns, "Scenarios")
	} else if note == "" {
		note = "Scenarios: " + first + "."
	}

	text := "\n## " + t.title + "\n\n"
	if note != "" {
		text += note + "\n\n"
	}
	text += fmt.Sprintf("| %s |\n|%s\n", strings.Join(columns, " | "), strings.Repeat("---|", len(columns)))
	for _, s := range settings {
		text += fmt.Sprintf("| %s |\n", strings.Join(s.cells()[:len(columns)], " | "))
	}
	return text
}

func (s documentedSetting) appliesTo() string {
	text := everyScenario
	if s.scenarios[0] != everyScenario {
		text = "`" + strings.Join(s.scenarios, "`, `") + "`"
	}
	if s.Needs.Has(scenario.Tables) {
		text += " with tables and indexes"
	}
	return text
}

func (s documentedSetting) cells() []string {
	if s.Measured != "" && s.Measured != s.Default {
		s.Default += " (" + s.Measured + ")"
	}
	if s.Modes == scenario.Measured {
		s.Help += " (benchmark runs only)"
	}
	if names := faults.PostgresNames(s.Key); names != nil {
		s.Help += ". PostgreSQL: `" + strings.Join(names, "`, `") + "`"
	}

	escape := strings.NewReplacer("|", `\|`, "*", `\*`, "<", "&lt;").Replace
	return []string{"`" + s.Key + "`", string(s.Line), s.Default, escape(s.Range), escape(s.Help), s.appliesTo()}
}
