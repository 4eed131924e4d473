package study

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"tornpage/engine/page"
	"tornpage/experiments/harness/setting"
	"tornpage/experiments/scenario"
	"tornpage/experiments/study/internal/describe"
	"tornpage/faults"
	"tornpage/internal/format"
)

// Fact is one property of the server that a study is about.
type Fact struct {
	Name    string `json:"name"`
	Text    string `json:"text"`
	Assumed bool   `json:"assumed"` // the study chose it
}

// serverFacts returns what the study simulated. A property in which arms differ has their values.
func (r *Result) serverFacts() (facts []Fact) {
	add := func(name string, text func(a *Arm) string, keys ...string) {
		var texts []string
		assumed := true
		for _, a := range r.Arms {
			if text := text(a); text != "" && !slices.Contains(texts, text) {
				texts = append(texts, text)
			}
			assumed = assumed && !slices.ContainsFunc(keys, a.server.Knows)
		}
		if len(texts) > 0 {
			facts = append(facts, Fact{name, joinAlternatives(texts), assumed})
		}
	}

	add("data", describeData, describe.SizeKeys...)
	add("tables", r.describeAge, "warmup", describe.AgeKey)
	add("vacuum", describeVacuum, "load.vacuum")
	add("shared_buffers", describePool, "pool.pages")
	add("file_cache", describeFileCache)
	add("page_cache", describePageCache, "disk.cache")
	add("cores", func(a *Arm) string { return plural(a.server.Number("cores"), "core") }, "cores")
	add("disk", describeDisk, diskKeys...)
	add("storage", describeStorage, serviceKeys()...)
	add("flush_time", describeFlushTime)
	add("shards", describeShards, "lake.shards")
	add("clients", describeClients, "clients")
	add("load", describeLoad, "rate", "think")
	add("checkpoint_interval", describeCheckpointInterval, "checkpoint.time")
	add("checkpoint_distance", describeCheckpointDistance, "checkpoint.bytes")
	return facts
}

var diskKeys = []string{"disk.profile", "disk.sync", "disk.mbps", "disk.iops", "disk.wal.sync", "disk.wal.mbps", "disk.wal.iops",
	"disk.data.sync", "disk.data.mbps", "disk.data.iops"}

// serviceKeys returns the settings of a storage service's disks, with that of their profile first.
func serviceKeys() []string {
	keys := []string{setting.ServiceProfileKey}
	for _, s := range scenario.RoleSettings(setting.ServiceRoles()...) {
		if strings.HasPrefix(s.Key, "disk.") && s.Key != keys[0] {
			keys = append(keys, s.Key)
		}
	}
	return keys
}

// DescribeServer says in one sentence what the study simulated.
func (r *Result) DescribeServer() string { return describeFacts(r.Server) + "." }

func describeFacts(facts []Fact) string {
	var texts []string
	legend := ""
	for _, f := range facts {
		if f.Assumed {
			f.Text, legend = f.Text+"*", " (* assumed)"
		}
		texts = append(texts, f.Text)
	}

	text := strings.Join(texts, ", ")
	if before, after, _ := strings.Cut(text, checkpointsEvery); after != "" {
		text = before + checkpointsEvery + strings.Replace(after, ", "+checkpointsEvery, " or ", 1)
	}
	return "Server" + legend + ": " + text
}

// checkpointsEvery begins the two facts about checkpoints, of which the sentence makes one phrase.
const checkpointsEvery = "checkpoints every "

// joinAlternatives joins phrases that differ in the middle: "2 or 8 cores". Of many, it gives the first and the last.
func joinAlternatives(texts []string) string {
	if len(texts) == 1 {
		return texts[0]
	}

	var words [][]string
	for _, text := range texts {
		words = append(words, strings.Fields(text))
	}
	shared := func(at func([]string) string) bool {
		return !slices.ContainsFunc(words, func(w []string) bool { return len(w) < 2 || at(w) != at(words[0]) })
	}

	var prefix, suffix string
	for shared(func(w []string) string { return w[0] }) && !isQuantity(words[0][0]) {
		prefix += words[0][0] + " "
		for i := range words {
			words[i] = words[i][1:]
		}
	}
	for shared(func(w []string) string { return w[len(w)-1] }) {
		suffix = " " + words[0][len(words[0])-1] + suffix
		for i := range words {
			words[i] = words[i][:len(words[i])-1]
		}
	}

	between := " or "
	if len(words) > 2 {
		between = " to "
	}
	return prefix + strings.Join(words[0], " ") + between + strings.Join(words[len(words)-1], " ") + suffix
}

func plural(n float64, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return format.Number(n) + " " + noun
}

// nearlyEmpty is the size in bytes below which tables have too few pages to stand for real ones.
const nearlyEmpty = 100e3

// loadedBytes prefers the declared size, which is the same in all designs and at any scale. For a user's SQL that is a guess.
func (a *Arm) loadedBytes() float64 {
	if len(a.Points) > 0 && a.Scale <= 1 && a.Points[0].DataBytes > 0 && !withinFactor(a.Points[0].DataBytes, a.server.DataBytes, 1.1) {
		return a.Points[0].DataBytes
	}
	return a.server.DataBytes
}

func describeData(a *Arm) string {
	if a.loadedBytes() < nearlyEmpty {
		return "under 100 kB of data"
	}
	return describe.FormatData(a.loadedBytes()) + " of data"
}

func (r *Result) describeAge(a *Arm) string {
	s, tables := a.server, "tables"
	if a.loadedBytes() < nearlyEmpty {
		tables = "nearly empty tables"
	}

	switch {
	case !s.Load.Ages:
		return ""
	case s.Given.Sets(describe.AgeKey):
		return tables + " after a warm-up of " + plural(s.Number(describe.AgeKey), "transaction")
	case s.Given.Sets("warmup"):
		return tables + " after a warm-up of " + s.Value("warmup")
	case slices.ContainsFunc(r.Arms, func(other *Arm) bool { return other.growsLike(a) }):
		return tables + " that still grow"
	case r.plan.Steady && !a.readsUnvacuumedTables():
		return tables + " in steady state"
	}
	return tables + " just loaded"
}

// growsLike reports whether the arm's tables grow, and another arm has the same. Only
// page images show growth, so an arm without them relies on the others.
func (a *Arm) growsLike(other *Arm) bool {
	grows := a.server.Grows() || a.server.Load.Inserts() && a.loadedBytes() < nearlyEmpty
	sameWorkload := a.run.Scenario.Workload().Name == other.run.Scenario.Workload().Name
	return grows && sameWorkload && a.server.DataBytes == other.server.DataBytes
}

// readsUnvacuumedTables reports whether the arm only reads, and so sets each hint bit once and has no checkpoint cycles.
func (a *Arm) readsUnvacuumedTables() bool {
	s := a.server
	return s.Load.Rate > 0 && s.Load.RecordBytes == 0 && s.Has("load.vacuum") && !s.IsOn("load.vacuum")
}

func describeVacuum(a *Arm) string {
	switch {
	case !a.server.Load.Ages || !a.server.Has("load.vacuum"):
		return ""
	case a.server.IsOn("load.vacuum"):
		return "vacuumed after loading"
	}
	return "not vacuumed after loading"
}

func describeFlushTime(a *Arm) string {
	if a.server.AssumesFlushTime() {
		return "flushes under 1 ms"
	}
	return ""
}

func describePages(s describe.Server, key, name string) string {
	if s.Size(key) == 0 {
		return ""
	}
	return describe.FormatMemory(s.Number(key)*page.Size) + " of " + name
}

func describePool(a *Arm) string {
	if a.server.FileCache > 0 { // the simulated pool stands in for that
		return ""
	}
	return describePages(a.server, "pool.pages", "shared_buffers")
}

func describeFileCache(a *Arm) string {
	if a.server.FileCache == 0 {
		return ""
	}
	return describe.FormatMemory(a.server.FileCache) + " of local file cache"
}

func describeShards(a *Arm) string {
	if !a.server.Has("lake.shards") {
		return ""
	}
	return plural(a.server.Number("lake.shards"), "shard")
}

func describeClients(a *Arm) string {
	text := plural(a.server.Number("clients"), "client")
	if a.server.Sets("clients") && !a.server.Given.Sets("clients") {
		text += fmt.Sprintf(" (%d per core)", describe.ClientsPerCore)
	}
	return text
}

func describePageCache(a *Arm) string {
	switch {
	case a.server.FileCache > 0: // the writer has no other cache
		return ""
	case a.server.Has("lake.shards"):
		return "no local file cache, because shared_buffers is given"
	case a.server.HasStorageService():
		return ""
	}
	return cmp.Or(describePages(a.server, "disk.cache", "page cache"), "memory for all data")
}

func describeDisk(a *Arm) string {
	switch {
	case a.server.HasStorageService():
		return ""
	case a.server.Value("disk.profile") == "measured":
		return a.withDiskLimits("a local SSD", diskKeys[1:])
	}
	return a.withDiskLimits("disk "+a.server.Value("disk.profile"), diskKeys[1:])
}

func describeStorage(a *Arm) string {
	if !a.server.HasStorageService() {
		return ""
	}
	disks := strings.Replace(a.server.Value(setting.ServiceProfileKey), "nvme", "local SSDs", 1)
	return a.withDiskLimits("storage nodes on "+disks, serviceKeys()[1:])
}

// withDiskLimits adds those of the keys that the arm sets to the description of a disk.
func (a *Arm) withDiskLimits(text string, keys []string) string {
	var limits []string
	for _, key := range keys {
		if a.server.Sets(key) {
			limits = append(limits, strings.TrimPrefix(key, "disk.")+"="+a.server.Value(key))
		}
	}
	if len(limits) > 0 {
		text += " with " + strings.Join(limits, " ")
	}
	return text
}

func describeLoad(a *Arm) string {
	if rate := a.server.Number("rate"); rate > 0 {
		return format.Number(rate) + " txn/s offered"
	} else if think := a.server.Duration("think"); think > 0 {
		return "pauses of up to " + faults.FormatDuration(think)
	}
	return "full load"
}

func describeCheckpointInterval(a *Arm) string {
	if interval := a.server.Duration("checkpoint.time"); interval > 0 {
		return checkpointsEvery + formatMillis(millis(interval))
	}
	return ""
}

func describeCheckpointDistance(a *Arm) string {
	if a.server.Size("checkpoint.bytes") == 0 {
		return ""
	}
	return checkpointsEvery + describe.FormatMemory(float64(a.server.Size("checkpoint.bytes"))) + " of WAL"
}
