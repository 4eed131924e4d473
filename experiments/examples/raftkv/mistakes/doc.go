// Package mistakes tests the store in the parent folder with classic Raft mistakes. Each is a small
// edit in table.go, which is applied to a copy of the source.
//
//	go test -v            replay the plan of each mistake
//	go test -v -rewrite   find new seeds for the plans, after the schedule has changed
//
// Package searchbench measures how soon generated plans find them.
package mistakes
