package datanode

import "tornpage/engine/ndb/internal/proto"

// scanProgress is a coordinator's record of one batch of a scan.
type scanProgress struct {
	pending int // partitions that have not finished
	direct  proto.NodeSet
}

func (n *node) onScanRequest(msg *proto.Message) {
	if len(n.scans) >= n.cfg.MaxScans {
		n.m.Mark("ndb.scan-refused")
		n.refuse(msg.Header, proto.ErrScans)
		return
	}
	n.scans[msg.Header] = &scanProgress{pending: n.cfg.ScanReplies(n.view.Active), direct: msg.Scan.Direct}
	n.broadcast(n.view.Active, proto.ScanFragment, msg)
}

// onScanFragment scans the partitions whose primary replica is on this node.
func (n *node) onScanFragment(msg *proto.Message) {
	for thread := range n.cfg.DataThreads() {
		// Real data threads finish at different times, so their replies share no packet.
		if thread > 0 {
			n.mesh.Flush()
		}
		n.scanPartition(msg.Header, *msg.Scan, thread)
	}
}

// scanPartition scans the primary rows of one data thread. It has its own copy of the scan, which the scanner advances.
func (n *node) scanPartition(header proto.Header, scan proto.Scan, thread int) {
	view := n.view.ID
	scanner := n.store.NewScanner(&scan, header.Txn, func(table proto.TableID, b proto.Bucket) bool {
		return n.cfg.DataThreadOf(b) == thread && n.isPrimary(table, b)
	})

	var run func()
	run = func() {
		if !n.serves(view) || !n.checkLease(run) {
			return
		}
		reply := proto.Message{Header: header, Batch: &scanner.Batch, Result: proto.Result{Token: n.clock}}
		if t := n.store.Table(scan.Table); !t.HasVersion(scan.Version) {
			reply.Err = proto.ErrSchemaVersion
		} else if !scanner.Run(t, run) {
			return
		}
		if scan.Direct.Has(n.self) {
			n.send(header.Client, proto.ScanReply, &reply)
			reply.Batch = nil
		}
		n.send(header.Coordinator, proto.ScanDone, &reply)
		scanner.Close()
	}
	run()
}

func (n *node) onScanDone(from proto.NodeID, msg *proto.Message) {
	s := n.scans[msg.Header]
	if !s.direct.Has(from) {
		n.send(msg.Client, proto.ScanReply, msg)
	}
	if s.pending--; s.pending == 0 {
		delete(n.scans, msg.Header)
	}
}
