package scenario

// Backlog is work that a design's servers have put off, such as writing dirty pages or compacting layers.
// A measured window in which a backlog grows leaves that work out of its figures. A study therefore
// extends the window until each backlog is back at its starting level, or withholds what depends on it.
type Backlog struct {
	Name string `json:"name"` // reads well after "the backlog of"
	// Bytes returns what the servers have yet to write to their disks for it. It must not block or change anything.
	Bytes func() int64 `json:"-"`
	// LimitsSpeed says that Bytes is WAL instead, which grows only while the writer is faster than these servers.
	// Such a speed cannot last. Any other backlog rises and falls in cycles.
	LimitsSpeed bool `json:"limits_speed,omitempty"`
	// IsSent says that the work also crosses the network.
	IsSent bool `json:"is_sent,omitempty"`
}
