package whatif

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"tornpage/experiments/study/whatif/pgwal"
)

// Options select the input and the questions.
type Options struct {
	Paths        []string // directories, segments, archives or pg_waldump output; "-" is Stdin
	Stdin        io.Reader
	Start, End   string // LSNs, as for pg_waldump; empty is no limit
	Timeline     string // the timeline to follow; empty is the newest
	Version      int    // major version of the server, for text that does not reveal it
	Thresholds   []int  // image thresholds K; 0 is no images
	StopAtDamage bool   // report on the records before damaged WAL instead of failing
	Progress     func(done, total int64)

	// CheckpointTimeout is the server's checkpoint_timeout, or 0 if it is not known.
	CheckpointTimeout time.Duration
}

// DamageError reports invalid WAL, with its file and offset or line.
type DamageError = pgwal.DamageError

// Result is what Analyze found. Byte counts are sums of record lengths, as in
// pg_waldump --stats: they exclude alignment padding and WAL page headers.
type Result struct {
	Volume
	WALBytesFPWOff       int64 `json:"wal_bytes_fpw_off"`
	WALBytesCheckpointX2 int64 `json:"wal_bytes_checkpoint_x2"`

	Format         string `json:"format"`
	Version        int    `json:"postgres_version,omitempty"`
	FirstLSN       string `json:"first_lsn"`
	LastLSN        string `json:"last_lsn"`
	Pages          int64  `json:"pages"`
	Cycles         int    `json:"checkpoint_cycles"`
	ForcedFPIBytes int64  `json:"forced_fpi_bytes"`
	Timeline       uint32 `json:"timeline,omitempty"`

	// ImageBytes is the mean size of a page image under each value of wal_compression that the input can tell.
	ImageBytes map[string]float64 `json:"-"`

	Activity Activity `json:"activity"`
	Findings []string `json:"findings,omitempty"` // what changes how the predictions should be read

	Predictions []Prediction `json:"predictions"`
	Chains      []Chains     `json:"delta_chains"`
	Rmgrs       []Share      `json:"resource_managers"`
	Types       []Share      `json:"record_types"`
	Relations   []Share      `json:"relations"`
	Safety      []string     `json:"safety"`
	Warnings    []string     `json:"warnings,omitempty"`
}

// Volume is an amount of WAL. WALBytes includes FPIBytes.
type Volume struct {
	Records  int64 `json:"records"`
	WALBytes int64 `json:"wal_bytes"`
	FPIBytes int64 `json:"fpi_bytes"`
}

func (v *Volume) add(o Volume) {
	v.Records += o.Records
	v.WALBytes += o.WALBytes
	v.FPIBytes += o.FPIBytes
}

// Share is the WAL of one relation, record type or resource manager.
type Share struct {
	Name string `json:"name"`
	Volume
}

// Prediction is the WAL volume under another setting.
type Prediction struct {
	Setting  string   `json:"setting"`
	WALBytes int64    `json:"wal_bytes,omitempty"` // 0 if the input only gives a range
	Low      int64    `json:"low"`
	High     int64    `json:"high"`
	Why      []string `json:"why,omitempty"` // what the input cannot tell
}

// Validate checks the options without reading any input.
func (o Options) Validate() error {
	_, err := o.input()
	return err
}

func (o Options) input() (in pgwal.Input, err error) {
	in = pgwal.Input{Paths: o.Paths, Stdin: o.Stdin, Progress: o.Progress}
	if in.Timeline, err = pgwal.ParseTimeline(o.Timeline); err == nil && o.Start != "" {
		in.Start, err = pgwal.ParseLSN(o.Start)
	}
	if o.End != "" && err == nil {
		if in.End, err = pgwal.ParseLSN(o.End); err == nil && in.End <= in.Start {
			err = fmt.Errorf("the end LSN %v must be after the start LSN %v", in.End, in.Start)
		}
	}
	if o.Version != 0 && (o.Version < pgwal.MinVersion || o.Version > pgwal.MaxVersion) {
		err = fmt.Errorf("PostgreSQL %d is not supported, only %d to %d", o.Version, pgwal.MinVersion, pgwal.MaxVersion)
	}
	if t := o.CheckpointTimeout; t != 0 && (t < minTimeoutSeconds*time.Second || t > 24*time.Hour) {
		err = fmt.Errorf("checkpoint_timeout must be between 30 seconds and 1 day, got %v", t)
	}
	for _, k := range o.Thresholds {
		if k < 0 {
			err = fmt.Errorf("image threshold %d is negative; use 0 for no images", k)
		}
	}
	return in, err
}

// Analyze reads the input and makes the predictions. It never writes to the input.
func Analyze(ctx context.Context, o Options) (*Result, error) {
	in, err := o.input()
	if err != nil {
		return nil, err
	}
	a := newAnalyzer()
	info, err := pgwal.Read(ctx, in, a.addRecord)
	if damage := new(DamageError); o.StopAtDamage && info.Records > 0 && errors.As(err, &damage) {
		info.Warnings = append(info.Warnings, "The report covers only the WAL before "+err.Error())
	} else if err != nil {
		return nil, err
	}
	if info.Version == 0 {
		info.Version = o.Version
	} else if o.Version != 0 && o.Version != info.Version {
		return nil, fmt.Errorf("the input is from PostgreSQL %d, not %d", info.Version, o.Version)
	}
	return a.result(info, o)
}
