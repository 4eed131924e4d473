package crashtest

import (
	"slices"

	"tornpage/internal/crash"
)

// Model names the rules for what a crash can lose.
type Model string

const (
	// Kill is the death of the process. The operating system keeps its cache, so every
	// completed call persists. A write can end early at any multiple of 4 KiB in
	// the file. Source: write(2), and generic_perform_write in Linux.
	Kill Model = "kill"

	// Ext4 is a power failure on ext4 with its default options. Directory operations
	// and truncations persist in order, and the sync of any directory persists them
	// all. Overwrites persist in any order, by sector. A file grows in order, by 4 KiB
	// blocks, but can grow without its data, which then reads as zeros. fsync of a file
	// also persists its name; fdatasync after an overwrite does not. A rename that
	// replaces a file waits for the new file's size, but not for its data. Source:
	// ext4(5), and the states of a loop device.
	Ext4 Model = "ext4"

	// POSIX is a power failure on a file system that promises no more than fsync does.
	// Unsynced sectors, file sizes and directory operations persist independently,
	// except that changes to the same sector, size or name stay in order. A name is
	// durable once its directory is synced. After a rename a file has its old
	// name or its new one, or both if the directories differ, so the sync of either saves
	// the new name. Source: fsync(2), and the states of ext4, XFS and btrfs on a loop device.
	POSIX Model = "posix"
)

// models is ordered: each allows all images of those before it.
var models = []Model{Kill, Ext4, POSIX}

func rank(m crash.Model) int { return slices.Index(models, Model(m)) }
