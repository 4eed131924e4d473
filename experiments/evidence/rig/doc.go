// Command rig measures real PostgreSQL and MariaDB servers on emulated disks and links,
// so that "tornpage experiment rig" can compare studies with them. It needs Linux, root,
// FUSE and loop devices; see README.md.
//
//	rig 'full_page_writes=on' 'full_page_writes=off' >>results.jsonl
//
// Each argument is a case (see package rigcase), and each prints one line of JSON.
//
// The file system (ext4), the page cache and writeback are real. Below them is a loop
// device whose image a helper process serves from memory through FUSE, with a set flush
// latency, throughput and IOPS. Another helper delays a standby's connection. Both are
// this program, started again with the argument "emulate".
//
// Everything that is started or mounted is pushed on a cleanup stack at once, which is
// unwound after errors and signals too. Children have process groups of their own, so that
// Ctrl-C does not stop a disk under a running server.
//
// The mounts are not in a private namespace. If a killed helper were the last process in
// one, it would unmount the file system that it serves, and hang in the kernel for good.
//
// It is a module of its own, so that users of tornpage do not depend on FUSE.
package main
