package calibrate

import (
	"cmp"
	"fmt"
	"math"

	"tornpage/experiments/scenario"
	"tornpage/model/estimate"
)

// addClients decides between a closed loop, in which each client starts a transaction as
// soon as its last one has ended, and a fixed rate.
func (p *profile) addClients() {
	const busyShare = 0.7
	clients, from := p.sessions[working], assumed
	p.inputs.fixedRate = p.sessions[inTransaction] < busyShare*clients && !p.isCPUBound()
	if p.pgbench != nil && p.pgbench.transactions > 0 {
		clients, from, p.inputs.fixedRate = float64(len(p.pgbench.clients)), observed, p.pgbench.fixedRate()
	} else if p.pgbench != nil {
		p.note("The pgbench log has no transactions, so it was not used.")
	}
	if p.inputs.fixedRate && from == assumed {
		for _, in := range p.intervals {
			clients = max(clients, in.sessions[working])
		}
	}
	p.inputs.clients = min(max(math.Round(clients), 1), scenario.MaxClients)
	p.set("clients", fmt.Sprint(p.inputs.clients), observed, "sessions in use")
	if p.inputs.fixedRate {
		p.set("rate", fmt.Sprintf("%.0f", min(max(p.throughput(), 1), 1e6)), from, "a fixed rate; 0 for a closed loop")
	} else {
		p.set("rate", "0", from, "a closed loop; else txn/s")
	}
	if p.sessions[remote] == 0 {
		p.set("client.machine", "writer", observed, "the clients are local")
	}
	p.report("throughput", p.throughput(), "txn/s", observed)
	p.report("writing transactions", p.sum[writingTransactions]/p.sum[seconds], "txn/s", observed)
	p.report("active sessions", p.sessions[inTransaction], "", observed)
	p.report("waiting for locks", p.sessions[locked], "sessions", observed)
	const noticeable = 0.1
	if p.sessions[reading] > noticeable*p.sessions[inTransaction] {
		p.note("Sessions spent %.0f%% of their time reading pages or waiting for a standby. A study treats that as a pause of the client, "+
			"so it misses any effect of a setting on it.", 100*p.sessions[reading]/p.sessions[inTransaction])
	}
}

func (p *profile) addTransactions() {
	var rows float64
	for _, c := range []struct {
		name string
		counter
	}{{"rows inserted", rowsInserted}, {"rows updated", rowsUpdated}, {"rows deleted", rowsDeleted}} {
		p.report(c.name, p.sum[c.counter]/p.sum[transactions], "per txn", observed)
		rows += p.sum[c.counter] / p.sum[transactions]
	}
	p.set("observed.writes", fmt.Sprintf("%.3f", p.writeShare()), observed, "share of transactions")
	const beginReadAndCommit, mostAssumed = 3, 20
	statements, from := p.statements/total(p.intervals)[transactions], observed
	if p.statements <= 0 {
		statements, from = min(rows+beginReadAndCommit, mostAssumed), assumed
		p.note("pg_stat_statements is not installed in this database, so statements per transaction are assumed. " +
			"That matters for round trips and for other workloads, not for WAL.")
	}
	p.inputs.statements = min(max(statements, 1), 1000)
	p.set("observed.statements", fmt.Sprintf("%.3f", p.inputs.statements), from, "per transaction")
	p.set("sql.protocol", "prepared", assumed, "cpu.statement includes planning")
}

// compression returns the server's wal_compression, as PostgreSQL 15 names it.
func (d description) compression() string {
	if method := d.settings["wal_compression"]; method != "on" {
		return method
	}
	return "pglz"
}

// Typical sizes, for a server that reveals no better ones.
const (
	typicalRecord, recordSpread = 80.0, 30.0
	typicalImage, imageSpread   = 7400.0, 700.0
	typicalCompressed           = 0.4
)

// addWAL divides the WAL into records and images, and says how well the images compress.
func (p *profile) addWAL() {
	bytes, images := p.perWrite(walBytes), p.perWrite(walImages)
	p.report("WAL", p.sum[walBytes]/p.sum[transactions], "bytes/txn", observed)
	p.report("WAL records", p.sum[walRecords]/p.sum[transactions], "per txn", observed)
	p.report("full-page images", p.sum[walImages]/p.sum[transactions], "per txn", observed)
	recordBytes, from := p.recordBytes()
	recordBytes = min(max(recordBytes, bytes-images*walPage), bytes)
	p.set("observed.record-bytes", fmt.Sprintf("%.0f", min(recordBytes, 1<<24)), from, "per writing transaction")
	writes := p.writeShare() * total(p.intervals)[transactions]
	p.set("observed.added-bytes", fmt.Sprintf("%.0f", min(max(p.growth/writes, 0), recordBytes, 1<<24)), observed, "growth of the data")
	image, imageFrom := typicalImage, assumed
	if images > 0 && recordBytes < bytes {
		image, imageFrom = (bytes-recordBytes)/images, from
		p.report("size of an image", image, "bytes", from)
		p.report("images in the WAL", 100*(1-recordBytes/bytes), "%", from)
	}
	compressed, compressedFrom := typicalCompressed, assumed
	switch method := p.compression(); {
	case p.wal != nil && len(p.wal.compressed) > 1:
		compressed, compressedFrom = cmp.Or(p.wal.compressed["lz4"], p.wal.compressed["pglz"], compressed), observed
		if imageFrom != assumed {
			image /= p.wal.compressed[method]
		}
	case method != "off" && images > 0:
		image, imageFrom, compressed, compressedFrom = typicalImage, assumed, min(max(image/typicalImage, 0.01), 1), fitted
	default:
		p.note("No page images were read, so they are assumed to compress to %.0f%%. Real ones range from 10%% to 80%%, "+
			"so a study of wal_compression is a guess. Give --wal a copy of recent WAL.", 100*typicalCompressed)
	}
	p.set("observed.image-bytes", fmt.Sprintf("%.0f", min(max(image, 600), walPage)), imageFrom, "uncompressed")
	if compressedFrom != observed {
		p.set("observed.compressed", fmt.Sprintf("%.3f", compressed), compressedFrom, "share of an image's size")
		return
	}
	for _, method := range []string{"pglz", "lz4", "zstd"} {
		if share, ok := p.wal.compressed[method]; ok {
			p.setBaseline(method, math.Round(1000*share)/1000, observed, "compressed share of an image")
		}
	}
}

// recordBytes returns the WAL of a writing transaction without its images.
func (p *profile) recordBytes() (float64, origin) {
	bytes, records, images := p.perWrite(walBytes), p.perWrite(walRecords), p.perWrite(walImages)
	if images == 0 {
		return bytes, observed
	}
	const smallestImage = 100 // a sample that leaves less room for the images is from another load
	if p.wal != nil && p.wal.recordBytes*records < bytes-images*smallestImage {
		return p.wal.recordBytes * records, observed
	}
	record, _, ok := fitTwoCosts(p.points(func(c counters) point { return point{c[walRecords], c[walImages], c[walBytes]} }))
	if ok {
		p.note("The size of WAL records is fitted to the statistics, so the WAL without images may be off by a third. " +
			"Give --wal a copy of recent WAL.")
		return record * records, fitted
	}
	p.note("The statistics did not separate records from images, so the WAL without images may be off by half. " +
		"Give --wal a copy of recent WAL.")
	// What typical sizes leave unexplained is divided in proportion to their variances.
	image, spread := typicalImage, imageSpread
	if p.compression() != "off" {
		image, spread = typicalImage*typicalCompressed, 2*imageSpread
	}
	ofRecords, ofImages := math.Pow(records*recordSpread, 2), math.Pow(images*spread, 2)
	unexplained := bytes - records*typicalRecord - images*image
	return max(records*typicalRecord+unexplained*ofRecords/(ofRecords+ofImages), records*typicalRecord/2), assumed
}

// addPages describes the working set and its skew.
func (p *profile) addPages(cycles int) {
	dataPages := cmp.Or(p.dataBytes/walPage, math.Inf(1))
	if p.dataBytes > 0 {
		p.report("data size", p.dataBytes/(1<<20), "MiB", observed)
	} else {
		p.note("The size of the databases could not be read in time, so it does not bound the working set.")
	}
	var classes []estimate.PageGroup
	from := fitted
	if p.settings["full_page_writes"] == "on" {
		classes = fitClasses(p.spans(p.writeShare()), dataPages)
	}
	if classes != nil && cycles > 0 { // the curve places the first images of a cycle less exactly than their total
		writes := p.writeShare() * p.sum[transactions] / float64(cycles)
		factor := min(max(p.sum[walImages]/float64(cycles)/distinctPages(classes, writes), 0.8), 1.25)
		for i := range classes {
			classes[i].Pages *= factor
			classes[i].Touches *= factor
		}
	}
	if classes == nil {
		classes, from = []estimate.PageGroup{p.assumeClass(dataPages)}, assumed
		p.note("The page images did not reveal the working set, which takes full_page_writes = on and a checkpoint while the server is " +
			"watched. Changes are assumed to be spread evenly, so other checkpoint distances and page images are guesses.")
	}
	var pages float64
	for i, name := range [][]string{{"cold"}, {"hot", "cold"}, {"hot", "warm", "cold"}}[len(classes)-1] {
		p.set("observed."+name+".pages", fmt.Sprintf("%.0f", max(classes[i].Pages, 1)), from, "")
		p.set("observed."+name+".changes", fmt.Sprintf("%.3f", min(classes[i].Touches, 10_000)), from, "per writing transaction")
		pages += classes[i].Pages
		p.inputs.changes += classes[i].Touches
	}
	p.report("working set", pages*walPage/(1<<20), "MiB", from)
}

// assumeClass returns pages that are changed evenly, as often as images or checkpoint writes suggest.
func (p *profile) assumeClass(dataPages float64) estimate.PageGroup {
	const unknownSize = 1 << 17
	changes := p.perWrite(walImages)
	if p.settings["full_page_writes"] != "on" {
		changes = cmp.Or(p.perWrite(checkpointPages), p.perWrite(rowsUpdated)+p.perWrite(rowsDeleted))
	}
	if math.IsInf(dataPages, 1) {
		dataPages = unknownSize
	}
	return estimate.PageGroup{Pages: dataPages, Touches: changes}
}
