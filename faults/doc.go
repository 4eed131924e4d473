// Package faults has fault plans: a run written down as a text that parses and
// prints, complete in itself.
//
//	tornpage plan 1
//	scenario  local/register   clients=4 ops=300 keys=8
//	config    pool.pages=8 checkpoint.records=200 fpw=on
//	seed      8127
//	at 120ms for 30ms  kill db
//	# every process of the machine dies; unsynced state becomes one the disk allows
//	at 160ms          power-off db-m
//	at 190ms          boot db-m
//	after 3 hotlog.written on b2 +1ms for 30ms  power-off b2-m
//	at 2s             quiet
//
// # Reading route
//
// plan.go has the types, and descriptor.go what each action declares about itself, as
// those of action_disk.go do. parse.go and print.go have the text;
// budget.go and claims.go say what a storage claims to tolerate; swarm.go and
// correlated.go make a plan from a seed, drill.go repeats a transition in it, and aim.go, lasting.go and window.go add to it;
// inject.go carries a plan out on a World (world.go). The
// rapid generators are in plangen.
//
// # Grammar
//
// Words stand apart by blanks or tabs, lines end by LF or CR LF, and "#" at the
// start of a word begins a comment. Only "config" may come several times. The
// printed form is canonical: times in the largest of s, ms, us, ns that divides
// them, rates in percent, faults in the order of this grammar.
//
//	plan     = "tornpage plan 1" NL { head | step | [ COMMENT ] NL }
//	head     = ( "scenario" NAME { setting } | "config" setting { setting } | "seed" UINT64 ) NL
//	setting  = NAME "=" TEXT
//	step     = trigger [ "for" TIME ] action [ COMMENT ] NL
//	trigger  = "at" TIME
//	         | "after" "event" UINT64 [ "+" TIME ]
//	         | "after" UINT64 NAME [ "on" HOST ] [ "+" TIME ]
//	action   = "kill" HOST | "power-off" MACHINE | "boot" ( HOST | MACHINE ) | "pause" HOST
//	         | "zone" ZONE ( "down" | "up" )
//	         | ( "cut" | "heal" ) ends | "link" ends link { link }
//	         | "disk" MACHINE "/" DISK ( once | disk { disk } )
//	         | "nic" MACHINE "slow=" FACTOR
//	         | "clock" ( HOST | MACHINE ) clock { clock }
//	         | "call" HOST call { call } | "delay" HOST PLACE TIME
//	         | "switchover" HOST | "cancel" HOST | "operator" NAME HOST
//	         | "snapshot" ( MACHINE | DISK ) | "restore" MACHINE
//	         | "quiet"
//	ends     = end ( "->" | "<->" ) end
//	end      = HOST | "zone" ZONE
//	link     = "drop" [ "=" RATE ] | "delay=" TIME | "dup" [ "=" RATE ]
//	         | "reorder" [ "=" RATE ] | "corrupt" [ "=" RATE ]
//	disk     = ( "lost-write" | "lost-sync" | "eio-read" | "eio-write"
//	         | "misdirect-read" | "misdirect-write" ) [ "=" RATE ]
//	         | "full" | "stall" | "slow=" FACTOR | "sync-delay=" TIME | "call-delay=" TIME
//	once     = ( "fail-sync" | "rot" ) [ "=" UINT32 ] | "lose"
//	clock    = "skew=" [ "-" ] TIME | "drift=" [ "-" ] UINT "ppm"
//	call     = "eio-read" | "eio-write" | "no-descriptor" | "accept-error" | "stall" | "cut" | "delay" | "pause"
//	TIME     = DECIMAL ( "ns" | "us" | "ms" | "s" | "m" | "h" )
//	RATE     = DECIMAL "%" | UINT "/" UINT | DECIMAL "ppm"
//	FACTOR   = UINT "x"
//	NAME     = letter, digit or "_", then also "-", ".", "/", ":"
//
// HOST, MACHINE, ZONE and DISK are NAMEs without "/". TEXT has no blanks. A
// rate left out is 100%, a count left out 1. Whole-line comments belong to the
// step below; those above the last head line, or below the last step, to the
// plan. A comment behind a step is printed above it.
//
// Parse also accepts text as people type it: keywords and units in any letter case,
// spaces around "=" and before a unit, and times such as 5min or 1m0.5s.
//
// # Faults
//
// Where "for" ends a fault, so does "quiet". One machine's disks are a storage's
// own business: who claims what is in claims.go (A: all storages, L local, Q
// quorum, K lake; 1: at most one target at once).
//
//	kind             argument    meaning                                     layer    healed by        claimed by
//	kill             HOST        memory gone, files as last written          machine  for, boot        A
//	power-off        MACHINE     unsynced state becomes one allowed          machine  for, boot        A
//	pause            HOST        does not run; memory stays, messages wait   machine  for              A
//	zone-down        ZONE        every machine of the zone is powered off    machine  for, zone up     L; Q1 for ever; K1
//	cut              ENDS        every message is lost                       network  for, heal        A
//	drop             RATE        messages are lost                           network  for, heal        A
//	delay            TIME        added to the latency                        network  for, heal        A
//	dup              RATE        datagrams arrive twice                      network  for, heal        A
//	reorder          RATE        datagrams are held behind later ones        network  for, heal        A
//	corrupt          RATE        bits of a message flip                      network  for, heal        A
//	lost-write       RATE        acknowledged, never stored                  device   for; harm stays  none
//	lost-sync        RATE        answers, does nothing                       device   for; harm stays  none
//	fail-sync        COUNT       EIO, dirty pages dropped, next one succeeds cache    itself           A
//	eio-read         RATE        the read fails                              device   for              A
//	eio-write        RATE        the write fails, nothing is stored          device   for              A
//	full             -           nothing can grow                            device   for              A
//	rot              COUNT       bits of persisted sectors flip              device   never            Q1, K1
//	misdirect-read   RATE        another sector is returned                  device   for; harm stays  Q1, K1
//	misdirect-write  RATE        lands on another sector                     device   for; harm stays  none
//	stall            -           every call waits for the end of the stall   device   for              A
//	lose             -           everything is gone, an empty disk is there  device   never            Q1, K1
//	slow-disk        FACTOR      "slow=": service times are multiplied       device   for              A
//	                 TIME        "sync-delay=": syncs start so much later
//	                 TIME        "call-delay=": so much longer for other calls
//	slow-nic         FACTOR      bandwidth divided, message cost multiplied  network  for              A
//	skew             TIME        the wall clock is off; monotonic is right   clock    for              A
//	drift            PPM         the wall clock runs fast or slow            clock    for              A
//
// # Steps
//
// The trigger "after event N" fires after the scheduler step that contains event N. Besides its own
// marks, every engine has these:
//
//   - io.write and io.rename, just after such a call, and io.sync, just before one.
//   - io.name, just before a file is removed, renamed, or opened by a call that may create it.
//   - io.read, just before a read returns, and io.awaited, if another task of the process waits for a read then.
//   - io.unprotected, just after any disk write that holds a page which has no image in the WAL, and can tear.
//   - client.operation, when a client has ended an operation, and service.resumed (MarkResumed).
//   - db.commit, when tornpage's own writer has made a commit visible.
//   - send.PORT.TYPE and reply.PORT.TYPE, just before a message with that port and type byte.
//   - sync.DISK/FILE, just before a sync of that file.
//
// If a kill and a power-off wait for the same mark, the power-off wins. The first quiet step that
// fires ends all faults. "for" cannot undo fail-sync, rot or lose. "heal" ends the cuts and link
// faults that name the same ends. A partition holds the messages of a connection, and eventually
// breaks only the sender's end; the peer finds out when it next sends.
//
// "snapshot MACHINE" takes all of the machine's disks at one instant, and "snapshot MACHINE/DISK"
// takes one. "restore" cuts the power, returns each disk to its latest snapshot, and boots.
//
// "call" affects one call of a plaingo server. With eio-read, eio-write, no-descriptor or accept-error,
// the call fails. With stall (files), delay (connections) or pause (locks), it waits until the step ends.
// With cut, its connection is reset. "delay" holds the next goroutine of such a server that reaches
// a statement, whose PLACE is FILE:LINE in package main, and PACKAGE/FILE:LINE in any other.
//
// Shrinking writes a setting such as only=1:3,2:0-4 on the scenario line. That example runs only
// operation 3 of client 1, and operations 0 to 4 of client 2.
//
// # Episodes
//
// episode_table.go lists all episodes. Those without a weight are aimed at the calls and
// elections of unmodified Go servers. A plan of Correlated picks up to three of the others and repeats them:
//
//   - Crash: a kill or power cut of one host, or of every host of a role.
//   - Crash in recovery: a crash, and more while the host recovers; also during its first boot.
//   - Backlog, then crash: a disk or link stalls, then its owner or the leader crashes.
//   - Starve, then crash: some members of a quorum miss writes; then the others, the spares and
//     the leader crash.
//   - Damaged voter: the leader restarts with a bare read quorum, whose only current member has
//     a damaged or empty disk.
//   - Divergence: unacknowledged writes reach a minority, which misses the leader's recovery
//     and returns for the next one.
//   - Partial broadcast: a host's last messages before a crash reach only some of its peers.
//   - Quorum loss: members leave and return one by one, while the leader restarts.
//   - Rolling restart: the members of a group restart in turn, sometimes overlapping.
//   - Fall behind: a follower is away long enough to need a copy or a replacement.
//   - Isolation, partition: full, partial or one-way, also into halves; an isolated leader
//     keeps some of its clients and proxies.
//   - Blackout: a zone, all storage or all servers lose power.
//   - Disk error: a failed sync, I/O error or full disk, then a restart and a power cut.
//   - Full disk: a disk stays full for long enough to use up its reserve.
//   - Disk damage: bit rot, also in a file's last write, or a disk replaced between two file
//     operations, where the design tolerates it.
//   - Client crash: clients die or pause inside a transaction.
//
// An episode starts at a time, at the nth client operation, at the nth write, sync or rename,
// or at any mark of the components that the scenario runs. Outages last from half to three
// times one of the design's timeouts. Some plans add slow disks or lossy links for the whole
// run. Others only take away the nodes that the design can spare, or have no faults. Plans have
// 2 to 32 clients, and half use priority scheduling. On a single server, half also stall tasks
// at a few places in the code, or between two page accesses, for as long as a transaction takes
// (sched.stall, pool.preempt), and some for much longer (sched.long-stall). Most plans restart a process that exits (restart.delay), and end
// their faults soon after the last operation. A quarter of the plans for tables use full pages
// and caches that hold all data, and run four times as many operations. The others use tiny
// pages and caches, which reach splits and evictions sooner. The mixed workload favours
// different statements in each seed (mixed.bias).
//
// Plans for the database then get more (aim.go). Each tolerated kind of fault that the episodes seldom
// have is added to a quarter of them or more. Errors of disks begin within a call, or at a read for which another task
// waits. Some leave faults in place that the design declares it serves through (lasting.go).
//
// # Promises
//
//	F1  Parse never panics and never allocates more than the limits of check.go
//	    allow; its errors name line, column, what was found and what expected.
//	F2  Parse(Print(p)) is p for every plan that passes Check, and equal plans
//	    print equal bytes. Unicode variants of spaces and hyphens are read as
//	    the ASCII ones, and invisible characters are dropped.
//	F3  All chances are whole parts per million, all times whole nanoseconds;
//	    text that is neither is refused, never rounded.
//	F4  Swarm(seed, space) is the same text on every machine; each choice is
//	    keyed by what it is about.
//	F5  Every plan of Swarm ends all its faults, and stays within the budget.
//	F6  The Injector's calls depend on the plan and on when marks and events
//	    come, not on the order in which the world runs what is due together.
//	F7  After a quiet step everything lasting is undone, once each, and nothing
//	    acts any more.
//
// # Not promised
//
//   - That a plan's names exist: Names.Check and Inject see to that. That its
//     settings do: scenarios read them through Values.
//   - That Within finds every plan that is within: what a mark or an event
//     starts counts as acting all the time, and which hosts a machine runs is
//     not known, so that a killed host must be booted by its own name.
//   - That a zone that comes up respects a power-off that goes on in it, or a
//     machine's boot a kill that goes on on it: up means all of it is up.
//   - That a fault strikes anything: Unfired lists steps that never acted, and
//     the world counts what a rate struck.
//
// # Accepted input
//
//   - Encodings: UTF-8, or UTF-16 with a byte order mark. A comment may hold any bytes.
//   - Layout: Any indentation and line ending.
//   - Spelling: Any letter case; fpw = off; '8 kB'; 30,000; PostgreSQL's parameter names.
//   - Units: kB, MB, GB and KiB, MiB, GiB, all powers of 1024; ns, us, ms, s, min, h, d, or
//     1m0.5s.
//
// A file holds one plan and nothing else, so copy a plan out of a mail, a Markdown page or a
// report. The error for a look-alike character, such as a no-break space, gives its code point.
package faults
