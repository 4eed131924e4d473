//go:build !linux

package oshost

import "time"

// poller exists on Linux only. Elsewhere goroutines read all sockets.
type poller struct{}

func newPoller() *poller { return nil }

func (*poller) active() bool                    { return false }
func (*poller) adopt(*rawConn) bool             { return false }
func (*poller) syncWAL(*scheduler, func()) bool { return false }
func (*poller) poll(*scheduler, time.Duration)  {}
func (*poller) interrupt()                      {}
func (*poller) close()                          {}
