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
// A failure is reduced to its fewest losses and its earliest crash point. The first lost
// operation and the last one before that point name the missing order, and a search of the
// recording with that sync added confirms it.
//
// README.md in this folder has the rules of the models, the search and the controls.
//
// Reading order: op.go, recording.go and state.go; model.go, kill.go, ext4.go, names.go, mtime.go, sync.go,
// loss.go, images.go, likely.go, overtaken.go and representatives.go; search.go, control.go, damage.go, acks.go, reduce.go, earliest.go,
// cause.go, group.go, confirm.go and explain.go; load.go, mirror.go, saved.go and decode.go. Package trace records real
// programs, and package realfs has the evidence for the models.
package crash
