package walvolume

import (
	"fmt"

	"tornpage/experiments/evidence/measured"
)

// configuration is one run of the measurements.
type configuration struct {
	id        string
	script    string
	data      dataSet
	fullPages bool
	pglz      bool   // full-page images are compressed
	every     string // transactions between checkpoints, "never", or "curve"
	parts     []part
}

// part is an interval that was read.
type part struct {
	interval int64
	since    int64 // transactions since the checkpoint when it begins
	txns     int64
	row      measured.Row
}

// curve is the configurations' checkpoint distance in the file of curves.
const curve = "curve"

// configurations gives those of a file, in its order, without lz4 and zstd, whose
// encoders differ from PostgreSQL's. The experiment "rig" compares their WAL volume.
func configurations(file string) (all []*configuration) {
	var c *configuration
	for _, r := range measured.Read(file) {
		compression := r.Text("wal_compression")
		if compression != "off" && compression != "pglz" {
			continue
		}
		if id := r.Text("config_id"); c == nil || c.id != id {
			c = &configuration{id: id, script: r.Text("script"), every: r.Text("ckpt_every_txns"), fullPages: r.On("full_page_writes"), pglz: compression == "pglz",
				data: dataSet{scale: r.Int("scale"), fill: r.Int("fillfactor"), checksums: r.On("data_checksums")}}
			all = append(all, c)
		}
		c.parts = append(c.parts, part{interval: r.Int("interval"), since: r.Int("txns_since_checkpoint_at_start"), txns: r.Int("txns"), row: r})
	}
	return all
}

// rmgrRow is what the real server wrote of one kind of record in an interval.
func rmgrRows() map[string]map[string]walSum {
	all := map[string]map[string]walSum{}
	for _, r := range measured.Read(measured.WALRmgr) {
		key := intervalKey(r.Text("config_id"), r.Int("interval"))
		if all[key] == nil {
			all[key] = map[string]walSum{}
		}
		all[key][r.Text("rmgr")+"/"+r.Text("op")] = walSum{Records: r.Int("count"), RecordBytes: r.Int("record_bytes"),
			ImageBytes: r.Int("fpi_bytes"), Images: r.Int("fpi_blocks")}
	}
	return all
}

func intervalKey(id string, interval int64) string {
	return fmt.Sprintf("%s interval %d", id, interval)
}
