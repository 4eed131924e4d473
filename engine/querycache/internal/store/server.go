package store

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"strconv"
	"time"

	"tornpage/engine/host"
)

// ServeMemcached answers the commands that Memcached sends: get, set, delete and
// flush_all. It keeps the items in a Shmem and ignores their flags.
func ServeMemcached(m host.Machine, limits Limits) {
	items := NewShmem(m, limits)
	m.Listen(memcachedPort, func(conn host.Conn) {
		var r reader
		answer := func(words [][]byte, value []byte) error {
			m.Charge(host.WorkMessage, 2)
			conn.Send(append(execute(items, words, value), crlf...))
			return nil
		}
		conn.OnRecv(func(data []byte, err error) {
			if err != nil || r.feed(data, answer) != nil {
				conn.Close()
			}
		})
	})
}

// execute returns the reply to a command, without its last line ending.
func execute(items *Shmem, words [][]byte, value []byte) []byte {
	var key Key
	if len(words) > 1 {
		key = sha256.Sum256(words[1])
	}
	switch verb := string(words[0]); {
	case verb == "get" && len(words) == 2:
		if value, ok := items.Get(key); ok {
			return fmt.Appendf(nil, "VALUE %s 0 %d\r\n%s\r\nEND", words[1], len(value), value)
		}
		return []byte("END")
	case verb == "set" && len(words) == 5:
		seconds, err := strconv.ParseUint(string(words[3]), 10, 32)
		if err != nil {
			return []byte("CLIENT_ERROR bad command line format")
		}
		items.Set(key, bytes.Clone(value), time.Duration(seconds)*time.Second)
		return []byte("STORED")
	case verb == "delete" && len(words) == 2:
		if _, ok := items.Get(key); !ok {
			return []byte("NOT_FOUND")
		}
		items.Delete(key)
		return []byte("DELETED")
	case verb == "flush_all":
		items.Clear()
		return []byte("OK")
	}
	return []byte("ERROR")
}
