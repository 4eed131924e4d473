package pgwire

import (
	"encoding/binary"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"tornpage/engine/compute"
	"tornpage/engine/compute/computetest"
	"tornpage/engine/host"
	"tornpage/engine/wal"
	"tornpage/sim"
)

// leasedBackend is a writer that can be replaced without knowing it.
type leasedBackend struct {
	*compute.Engine
	replaced bool
}

func (b *leasedBackend) Vouch() bool { return !b.replaced }

// simulate runs a client against a new server.
func simulate(t require.TestingT, client func(host.Machine, *Server), prepare ...func(*compute.Engine)) {
	var server *Server
	var w *sim.World
	finished := false
	bootServer := func(m host.Machine) {
		eng, err := compute.New(m, compute.Config{Rows: 1, ValueBytes: 8, Relational: true})
		require.NoError(t, err)
		for _, f := range prepare {
			f(eng)
		}
		require.NoError(t, eng.Open(new(computetest.Mem).Boot(m)))
		server = Serve(m, Port, &leasedBackend{Engine: eng}, Config{MemoryLimit: 1 << 20})
		m.Exit(eng.Wait())
	}
	bootClient := func(m host.Machine) {
		m.Sleep(time.Second)
		client(m, server)
		finished = true
		w.Stop()
	}
	w, err := sim.New(sim.Config{Machines: []sim.Machine{{Name: "m", Zone: "a"}},
		Hosts: []sim.Host{{Name: "db", Machine: "m", Boot: bootServer}, {Name: "client", Machine: "m", Boot: bootClient}}})
	require.NoError(t, err)
	defer w.Close()
	w.BootAll()
	w.Run(time.Hour)
	if f := w.Failure(); f != nil {
		require.Fail(t, f.Error(), f.Stack)
	}
	require.True(t, finished)
}

func encode(messages ...pgproto3.Message) []byte {
	var c Conn
	for _, msg := range messages {
		c.Send(msg)
	}
	return c.out
}

func startup(version uint32, name, value string) []byte {
	params := map[string]string{"user": "postgres"}
	params[name] = value
	return encode(&pgproto3.StartupMessage{ProtocolVersion: version, Parameters: params})
}

func login() []byte { return startup(3<<16, "database", "postgres") }

func conversation() []byte {
	return encode(&pgproto3.Query{String: "CREATE TABLE t (a int, b text); COPY t FROM STDIN"},
		&pgproto3.CopyData{Data: []byte("1\tx\n")}, &pgproto3.CopyDone{},
		&pgproto3.Parse{Query: "SELECT * FROM t WHERE b = $1", ParameterOIDs: []uint32{25}},
		&pgproto3.Bind{Parameters: [][]byte{[]byte("x")}, ParameterFormatCodes: []int16{1}, ResultFormatCodes: []int16{0, 1}},
		&pgproto3.Describe{ObjectType: 'P'}, &pgproto3.Execute{MaxRows: 1}, &pgproto3.Close{ObjectType: 'S'},
		&pgproto3.Flush{}, &pgproto3.Sync{}, &pgproto3.Terminate{})
}

// exchange sends input in chunks. It returns the types of the responses, without
// ParameterStatus and with the SQLSTATE of errors, and a dot if the server hung up.
func exchange(t require.TestingT, input []byte, chunkSize int, prepare ...func(*compute.Engine)) (summary string) {
	simulate(t, func(m host.Machine, _ *Server) {
		raw, err := m.Dial(m.Lookup("db"), Port)
		require.NoError(t, err)
		for chunk := range slices.Chunk(input, chunkSize) {
			raw.Send(chunk)
		}
		c := NewConn(m, raw)
		c.SetTimeout(startupTimeout + time.Second)
		for {
			frame, err := c.Read()
			switch {
			case errors.Is(err, host.ErrTimeout):
				return
			case err != nil:
				summary += "."
				return
			case frame.Type() == 'E':
				var e pgproto3.ErrorResponse
				require.NoError(t, e.Decode(frame.Body()))
				summary += " " + e.Code
			case frame.Type() != 'S':
				summary += string(frame.Type())
			}
		}
	}, prepare...)
	return summary
}

func TestChunkingChangesNothing(t *testing.T) {
	input := append(login(), conversation()...)
	rapid.Check(t, func(t *rapid.T) {
		require.Equal(t, "RKZCGCZ12TDs3Z.", exchange(t, input, rapid.IntRange(1, len(input)).Draw(t, "chunk size")))
	})
}

func TestStartupAndFraming(t *testing.T) {
	header := func(kind byte, length uint32) []byte {
		return binary.BigEndian.AppendUint32(append(login(), kind), length)
	}
	for _, c := range []struct {
		name  string
		input []byte
		want  string
	}{
		{"idle session", login(), "RKZ"},
		{"incomplete startup", login()[:10], "."},
		{"newer minor version", startup(3<<16|9, "_pq_.feature", "on"), "vRKZ"},
		{"old version", startup(2<<16, "database", "postgres"), " 0A000."},
		{"no user", startup(3<<16, "user", ""), " 28000."},
		{"options", startup(3<<16, "options", `-c application_name=a\ b --search-path=public`), "RKZ"},
		{"invalid option", startup(3<<16, "options", "-x"), "R 42601."},
		{"replication", startup(3<<16, "replication", "on"), "R 0A000."},
		{"no replication", startup(3<<16, "replication", "False"), "RKZ"},
		{"apostrophe in options", startup(3<<16, "options", "-c application_name=it's"), "RKZ"},
		{"UTC", startup(3<<16, "TimeZone", "Etc/UTC"), "RKZ"},
		{"another time zone", startup(3<<16, "TimeZone", "Europe/Berlin"), "RKZ"},
		{"unknown time zone", startup(3<<16, "options", "-c timezone=Mars/Olympus"), "R 22023."},
		{"another commit level", startup(3<<16, "synchronous_commit", "remote_apply"), "R 0A000."},
		{"another protocol", []byte("GET / HTTP/1.1\r\n"), " 54000."},
		{"fast-path call", append(login(), encode(&pgproto3.FunctionCall{}, &pgproto3.Query{String: "SELECT 1"})...), "RKZ 0A000ZTDCZ"},
		{"too long", header('Q', MaxMessage+1), "RKZ 54000."},
		{"too short", header('Q', 3), "RKZ 08P01."},
		{"no body", header('B', 4), "RKZ 08P01."},
		{"unknown type", header('?', 4), "RKZ 08P01."},
	} {
		require.Equal(t, c.want, exchange(t, c.input, chunkSize), c.name)
	}
}

func TestMessageWithoutMemory(t *testing.T) {
	long, next := strings.Repeat(" ", 1<<20), &pgproto3.Query{String: "SELECT 1"}
	startCopy := &pgproto3.Query{String: "CREATE TABLE t (a text); COPY t FROM STDIN"}
	for want, messages := range map[string][]pgproto3.Message{
		" 53200ZTDCZ":     {&pgproto3.Query{String: long}, next},
		" 53200ZZTDCZ":    {&pgproto3.Parse{Query: long}, &pgproto3.Bind{}, &pgproto3.Query{String: long}, &pgproto3.Sync{}, &pgproto3.Sync{}, next},
		"CG 53200ZTDCZ":   {startCopy, &pgproto3.CopyData{Data: []byte(long)}, &pgproto3.CopyData{Data: []byte(long)}, &pgproto3.CopyDone{}, next},
		"IZIZIZ":          slices.Repeat([]pgproto3.Message{&pgproto3.Query{String: long[:70_000]}}, 3),
		" 53200ZT 53200Z": {&pgproto3.Query{String: long}, &pgproto3.Query{String: "SELECT repeat('x', 600000)"}},
	} {
		require.Equal(t, "RKZ"+want, exchange(t, append(login(), encode(messages...)...), chunkSize))
	}
}

func TestShareLimit(t *testing.T) {
	long := encode(&pgproto3.CopyData{Data: make([]byte, chunkSize)})
	free := copiesInTransit * len(long)
	conns := []*Conn{{in: append(slices.Clone(long), encode(&pgproto3.Sync{})...)}, {in: long}}
	for _, c := range conns {
		c.ShareLimit(&free)
	}
	_, err := conns[0].Read()
	require.NoError(t, err)
	_, err = conns[1].Read()
	require.ErrorContains(t, err, codeOutOfMemory)
	_, err = conns[0].Read()
	require.NoError(t, err)
	require.Equal(t, copiesInTransit*len(long), free)
}

func TestOversizedMessageIsReadBeforeClosing(t *testing.T) {
	simulate(t, func(m host.Machine, server *Server) {
		raw, err := m.Dial(m.Lookup("db"), Port)
		require.NoError(t, err)
		raw.Send(binary.BigEndian.AppendUint32(append(login(), 'Q'), MaxMessage+4))
		for range 16 { // a slow client
			m.Sleep(lingerTimeout / 2)
			require.Len(t, server.conns, 1)
			raw.Send(make([]byte, MaxMessage/16))
		}
		m.Sleep(time.Second)
		require.Empty(t, server.conns)
	})
}

func TestStartupSettings(t *testing.T) {
	settings, err := startupSettings(map[string]string{"user": "u", "DateStyle": "ISO",
		"options": ` -c search_path="Mixed",b  -cdatestyle=German	--application-name=a\ 'b\\`}, map[string]string{"datestyle": "overridden"})
	require.NoError(t, err)
	require.Equal(t, map[string]string{"search_path": `"Mixed",b`, "datestyle": "ISO", "application_name": `a 'b\`}, settings)
}

func TestClient(t *testing.T) {
	simulate(t, func(m host.Machine, server *Server) {
		holder, err := Connect(m, "db", Port, ClientConfig{})
		require.NoError(t, err)
		const insert = "INSERT INTO t VALUES ($1, $2)"
		_, err = holder.Exec(insert, "1", "")
		require.ErrorAs(t, err, new(*Error))
		_, err = holder.Query("CREATE TABLE t (a int, b text, c text)")
		require.NoError(t, err)
		_, err = holder.Exec(insert, "1", "")
		require.NoError(t, err, "a failed Parse is repeated")
		result, err := holder.Query("BEGIN; SELECT * FROM t FOR UPDATE")
		require.NoError(t, err)
		require.Equal(t, &Result{Columns: []string{"a", "b", "c"}, Rows: [][][]byte{{{'1'}, {}, nil}}, Tag: "SELECT 1"}, result)

		waiter, err := Connect(m, "db", Port, ClientConfig{Timeout: time.Second})
		require.NoError(t, err)
		canceller, err := m.Dial(m.Lookup("db"), Port)
		require.NoError(t, err)
		m.After(time.Second/2, func() { canceller.Send(encode(&pgproto3.CancelRequest{ProcessID: 2, SecretKey: []byte("nope")})) })
		_, err = waiter.Query("DELETE FROM t")
		require.ErrorIs(t, err, host.ErrTimeout, "a wrong key cancels nothing")

		server.backend.(*leasedBackend).replaced = true
		_, err = holder.Query("SELECT * FROM t")
		require.ErrorIs(t, err, host.ErrClosed, "a replaced writer must not answer")
		m.Sleep(time.Second)
		require.Empty(t, server.conns)
	})
}

func FuzzDecoder(f *testing.F) {
	f.Add(login()[4:])
	for c := (&Conn{in: conversation()}); c.Buffered(); {
		frame, _ := c.Read()
		f.Add([]byte(frame))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		_, _ = (&Conn{in: data, err: host.ErrClosed}).Read()
		if len(data) < frameHeader {
			return
		}
		_, _ = startupSettings(map[string]string{"options": string(data)}, nil)
		_, _ = decodeStartup(slices.Clone(data))
		_ = new(Client).receive(data, &response{})
		_ = new(pgproto3.SASLInitialResponse).Decode(data)
		if msg, err := new(Decoder).Decode(data); err == nil {
			again, err := new(Decoder).Decode(encode(msg))
			require.NoError(t, err)
			require.Equal(t, msg, again)
		}
	})
}

func FuzzSession(f *testing.F) {
	f.Add(conversation())
	f.Fuzz(func(t *testing.T, data []byte) {
		require.NotContains(t, exchange(t, append(login(), data...), chunkSize), "XX000")
	})
}

// The server hears nothing when a client's machine loses power, so only a probe ends its transaction.
func TestHalfOpenSessionReleasesItsLocks(t *testing.T) {
	var result *Result
	run := func(m host.Machine, sql string) (*Result, error) {
		client, err := Connect(m, "db", Port, ClientConfig{})
		require.NoError(t, err)
		return client.Query(sql)
	}

	bootServer := func(m host.Machine) {
		eng, err := compute.Open(m, new(computetest.Mem).Boot(m), compute.Config{Rows: 1, ValueBytes: 8, Relational: true})
		require.NoError(t, err)
		Serve(m, Port, eng, Config{})
		m.Exit(eng.Wait())
	}
	bootHolder := func(m host.Machine) {
		m.Sleep(time.Second)
		_, err := run(m, "CREATE TABLE t (n int); INSERT INTO t VALUES (1); COMMIT; BEGIN; UPDATE t SET n = 2")
		require.NoError(t, err)
		m.Sleep(time.Hour)
	}
	bootWaiter := func(m host.Machine) {
		m.Sleep(6 * time.Second)
		result, _ = run(m, "UPDATE t SET n = n + 10 RETURNING n")
		m.Sleep(time.Hour)
	}

	w, err := sim.New(sim.Config{Machines: []sim.Machine{{Name: "m", Zone: "a"}, {Name: "lost", Zone: "a"}}, Hosts: []sim.Host{
		{Name: "db", Machine: "m", Boot: bootServer}, {Name: "holder", Machine: "lost", Boot: bootHolder}, {Name: "waiter", Machine: "m", Boot: bootWaiter},
	}})
	require.NoError(t, err)
	defer w.Close()
	w.BootAll()
	w.Run(10 * time.Second)
	require.Nil(t, result, "a live client keeps its lock, however long it is silent")

	w.PowerOff("lost")
	w.Run(2 * time.Minute)
	require.NotNil(t, result)
	require.Equal(t, "11", string(result.Rows[0][0]))
}

// silentStandby confirms nothing, as if the wait of every commit had been cancelled.
type silentStandby struct{}

func (silentStandby) Released() wal.LSN          { return 1 << 60 }
func (silentStandby) WaitReleased(wal.LSN) error { return nil }
func (silentStandby) Confirmed() wal.LSN         { return 0 }

func TestCancelledWaitWarns(t *testing.T) {
	const create = "CREATE TABLE t (a int)"
	cancelWaits := func(eng *compute.Engine) { eng.WaitForStandbys(silentStandby{}) }
	answer := func(messages ...pgproto3.Message) string {
		summary := exchange(t, slices.Concat(login(), encode(messages...)), 1000, cancelWaits)
		_, afterLogin, _ := strings.Cut(summary, "Z")
		return afterLogin
	}

	require.Equal(t, "NCZ", answer(&pgproto3.Query{String: create}))
	require.Equal(t, "12CNZ", answer(&pgproto3.Parse{Query: create}, &pgproto3.Bind{}, &pgproto3.Execute{}, &pgproto3.Sync{}))
}

// lateStandby is a standby that is down, behind a slow local flush: a commit's wait for it begins late, and only a cancel ends it.
type lateStandby struct {
	m                        host.Machine
	down, waiting, cancelled bool
}

func (*lateStandby) Released() wal.LSN  { return 1 << 60 }
func (*lateStandby) Confirmed() wal.LSN { return 0 }

func (s *lateStandby) WaitReleased(wal.LSN) error {
	if s.down {
		s.m.Sleep(time.Second)
		for s.waiting = true; !s.cancelled; {
			s.m.Sleep(time.Second)
		}
	}
	return nil
}

func (s *lateStandby) cancelWait(wal.LSN) bool {
	s.cancelled = s.waiting
	return s.waiting
}

// A cancel that arrives before the wait for the standby has begun ends that wait. One that finds the session idle does not.
func TestEarlyCancelEndsTheStandbyWait(t *testing.T) {
	for _, whileIdle := range []bool{false, true} {
		standby := &lateStandby{}
		simulate(t, func(m host.Machine, server *Server) {
			client, err := Connect(m, "db", Port, ClientConfig{})
			require.NoError(t, err)
			_, err = client.Query("CREATE TABLE t (a int)")
			require.NoError(t, err)

			cancel := func() {
				server.cancel(&pgproto3.CancelRequest{ProcessID: 1, SecretKey: server.conns[1].secret[:]})
			}
			standby.m, standby.down = server.m, true
			if whileIdle {
				server.m.After(0, cancel)
				m.Sleep(time.Millisecond)
			} else {
				server.m.After(500*time.Millisecond, cancel)
			}

			committed := false
			m.Go("insert", func() {
				_, err := client.Query("INSERT INTO t VALUES (1)")
				committed = err == nil
			})
			m.Sleep(5 * time.Second)
			require.Equal(t, !whileIdle, committed)
		}, func(eng *compute.Engine) {
			eng.WaitForStandbys(standby)
			eng.AllowCancel(standby.cancelWait)
		})
	}
}

func TestFlushWaitsForASlowReader(t *testing.T) {
	simulate(t, func(m host.Machine, _ *Server) {
		const port, flushes, size = 9, 10, 1_000_000
		var reader host.Conn
		m.Listen(port, func(c host.Conn) { reader = c })
		raw, err := m.Dial(m.Lookup(m.Name()), port)
		require.NoError(t, err)

		flushed := 0
		m.Go("writer", func() {
			conn := NewConn(m, struct{ host.Conn }{raw}) // a wrapper must not hide Drain
			for ; flushed < flushes; flushed++ {
				conn.Write(make([]byte, size))
				conn.Flush()
			}
		})
		m.Sleep(time.Second)
		require.Equal(t, 4, flushed)

		for unread := flushes * size; unread > 0; {
			chunk, err := reader.Recv(nil)
			require.NoError(t, err)
			unread -= len(chunk)
		}
		require.Equal(t, flushes, flushed)
	})
}
