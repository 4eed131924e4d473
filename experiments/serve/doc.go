// Package serve runs a storage design as a PostgreSQL-compatible server, with one
// operating system process for each of its nodes. README.md in this folder describes replicas,
// branches and passwords for users.
//
// The supervisor locks the data directory, opens the clients' socket and passes both
// to its children. Whichever child is the writer accepts connections, so the address
// survives restarts and failovers. A program that calls Run must call Child first.
//
// This package is not supported API and may change in any release.
//
// # The data directory
//
// Its mode is set to 0700.
//
//   - tornpage.json: Format version, design, and the settings that cannot change, such as
//     wal.segment. Other settings last for one start.
//   - tornpage.lock: Locked until the server's last process has ended. It never needs to be
//     removed.
//   - nodes/: The disks of each node.
//   - sockets/: The Unix socket of each node, while the server runs. If the path is too long
//     for a socket, a private temporary directory is used instead.
//   - pgpass: The generated password, on a system that cannot tell which account connects.
//   - log/: One log per node, never rotated.
//
// # Protocol and limits
//
// The server speaks version 3.0: simple and extended queries, pipelining, text and binary
// formats, row limits, COPY FROM STDIN and cancel requests. Replication and fast-path calls
// get 0A000. Result columns carry no table OID. A statement with a row limit runs to
// completion at its first Execute. A query whose Execute does not follow its Bind directly
// runs at once, so that it has the snapshot of its Bind; FOR UPDATE waits for the Execute.
//
// Each limit is followed by its value, and by the SQLSTATE of exceeding it:
//
//   - Sessions: 100; --max-connections allows up to 8,192. 53300.
//   - Message or result row: 16 MiB. 54000.
//   - Decoded parameters of one Bind: 64 MiB. 54000.
//   - Memory of a statement, a session and all sessions: See package engine/sql. 53200.
//   - Startup or password message: 10,000 bytes. 54000.
//   - Parameters and rows held by a session's portals: 256 MiB. 54000.
//   - With --cache, messages and rows above 64 KiB that all sessions relay at once: 128 MiB.
//     53200, and the session ends.
//   - Time to begin the startup message: 10 s. To authenticate: 30 s. Connection closed.
//   - Nesting: See docs/tools/sql.md. 54001.
//
// A message above 16 MiB ends the session. The server first reads it to its end, unless the
// client pauses for 10 s, so that the client receives the error.
//
// serve warns if other users have access to a key or password file. Direct TLS
// (sslnegotiation=direct) is not supported, as in PostgreSQL 15.
//
// # Threads, memory and shutdown
//
// Each process runs its sessions on one thread. On Linux, serve local also reads its
// clients' sockets on that thread, and flushes the WAL there too while flushes take under 2
// ms and at least three quarters of the clients wait for the server. Connections with TLS,
// connections that have once had a backlog (as in a long COPY), and designs with several
// processes use reader threads, which is slower.
//
// Unless GOGC is set, a process with a large heap collects garbage when that has grown by a
// quarter. As in PostgreSQL, vacuum.delay slows autovacuum only. At shutdown the writer
// checkpoints if its recovery depends on that, and then the other nodes stop; each phase
// gets 30 s.
//
// # Design decisions
//
//   - The supervisor opens the clients' socket and the directory lock, and its children
//     inherit both. The address survives restarts and failovers without a relay, and the
//     lock outlives a killed supervisor.
//   - The supervisor relays the reader port, and ends its TLS. Rejected: a shared socket, which
//     neither spreads sessions evenly nor brings a cancel request to the replica with the session.
//   - A branch's writer runs in the main writer's process, while the branch has sessions. Clients
//     choose it by the name of the database, so it needs no port.
//   - Nodes use Unix sockets in a private directory. Rejected: a secret on loopback ports,
//     which another user could collect on the port of a node that is down.
//   - Without a password, the kernel is asked which account owns each client's socket. Rejected:
//     always generating a password, which every client would then have to be given.
//   - Only a single-process server polls client sockets on its loop. With storage nodes,
//     their replies would have to wake that loop from another thread.
//   - A served lake has a long object store timeout and few transfers at a time. With a
//     simulation's values a slow disk made puts time out, and their retries filled the
//     store's memory.
//   - TLS and the SCRAM library stay outside engine, which may use neither sockets nor
//     entropy.
//
// # Speed of the query cache
//
// Hits per second beside Debian's pgpool2, on two vCPUs of an AMD EPYC, from
// "go test ./experiments/serve -run - -bench CacheHits -benchtime 3x":
//
//	Store, clients    pgpool-II  pgpool mode  Safe mode
//	Shared memory, 1  11,900     11,200       13,200
//	Shared memory, 8  32,500     69,300       64,700
//	memcached, 1      6,500      5,400        5,200
//	memcached, 8      22,100     27,700       23,500
package serve
