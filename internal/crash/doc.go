// Package crash builds the states in which a crash could leave a directory, and
// searches them for one that fails a check. It is the core of package crashtest and
// of the command "tornpage crash".
//
// A Builder collects a workload's file operations in a Recording. A device replays
// the recording under a Model and splits each operation into effects that persist
// atomically. An Image is the durable State plus a subset of the pending effects.
// First and Survey check images, reduce the failures and explain them. A Mirror
// writes images to a real directory.
//
// Reading order: op.go, recording.go and state.go; model.go, sync.go and images.go;
// search.go, reduce.go, group.go and explain.go; load.go, mirror.go and saved.go.
// Package trace records real programs.
package crash
