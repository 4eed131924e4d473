package sqlgen

import (
	"encoding/binary"
	"flag"
	"fmt"
	"io"
	"net"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"
	"github.com/stretchr/testify/require"

	"tornpage/engine/host"
	"tornpage/engine/pgwire"
	"tornpage/experiments/workload/sqlmodel"
	"tornpage/internal/pgtest"
	"tornpage/internal/testtier"
)

var (
	firstSeed = flag.Uint64("sqlgen.seed", 1, "first seed of the comparisons with PostgreSQL")
	seedCount = flag.Uint64("sqlgen.seeds", 10, "number of seeds of each comparison with PostgreSQL")
)

// socket is a transport to a real server.
type socket struct {
	conn net.Conn
	out  []byte
}

func (s *socket) Send(msg pgproto3.Message) { s.out, _ = msg.Encode(s.out) }
func (s *socket) Close()                    { _ = s.conn.Close() }

func (s *socket) Flush() {
	_, _ = s.conn.Write(s.out) // Read fails next
	s.out = nil
}

func (s *socket) Read() (pgwire.Frame, error) {
	frame := make([]byte, 5)
	if _, err := io.ReadFull(s.conn, frame); err != nil {
		return nil, err
	}
	frame = append(frame, make([]byte, binary.BigEndian.Uint32(frame[1:])-4)...)
	_, err := io.ReadFull(s.conn, frame[5:])
	return frame, err
}

type postgres struct {
	address string
	clock   atomic.Int64
}

func startPostgres(t *testing.T) *postgres {
	testtier.FullOnly(t)
	u, err := url.Parse(pgtest.Start(t, "fsync=off", "deadlock_timeout=10ms", "jit=off"))
	require.NoError(t, err)
	return &postgres{address: u.Host}
}

func (p *postgres) connect() *session {
	return startSession(environment{
		stamp: func() int64 { return p.clock.Add(1) }, sleep: func(d time.Duration) { time.Sleep(d / 8) }, spawn: func(f func()) { go f() },
		dial: func() transport {
			conn, err := net.Dial("tcp", p.address)
			if err != nil {
				return nil
			}
			return &socket{conn: conn}
		}})
}

func (p *postgres) exec(t *testing.T, s *session, statements ...string) {
	for _, text := range statements {
		step := &sqlmodel.Step{Statement: &sqlmodel.Statement{Text: text}}
		require.True(t, s.Exchange([]*sqlmodel.Step{step}))
		require.Empty(t, step.Message, text)
	}
}

// confirmedBegin is a session that waits for BEGIN before it sends the rest of a pipeline.
// PostgreSQL can cancel BEGIN, and would then commit each later statement on its own.
type confirmedBegin struct{ *session }

func (s confirmedBegin) Pipeline(steps []*sqlmodel.Step) bool {
	for s.Exchange(steps[:1]) {
		if steps[0].Code != sqlmodel.QueryCanceled {
			return s.session.Pipeline(steps[1:])
		}
		sqlmodel.LeaveBlock(s)
	}
	return false
}

// run executes generated transactions on a new schema, and returns the final audit.
func (p *postgres) run(t *testing.T, h *sqlmodel.History, seed uint64, clients int) *sqlmodel.Transaction {
	s := p.connect()
	defer s.Close()
	p.exec(t, s, "DROP SCHEMA IF EXISTS public, other CASCADE; DROP ROLE IF EXISTS reader; CREATE SCHEMA public; GRANT USAGE ON SCHEMA public TO public")
	p.exec(t, s, append(h.Schema.Bookkeeping, h.Schema.Setup...)...)
	var group sync.WaitGroup
	for client := range clients {
		var transactions []*sqlmodel.Transaction
		for i := range 120 / clients {
			r := host.NewRand(host.RandKey(seed, "client", uint64(client), "operation", uint64(i)))
			transactions = append(transactions, h.Add(h.Schema.Transaction(&r, i), fmt.Sprintf("client %d, transaction %d", client+1, i)))
			if reset := h.Schema.Reset(); reset != nil && i%clients == client {
				transactions = append(transactions, h.Add(reset, "a reset"))
			}
		}
		group.Go(func() {
			s := p.connect()
			for _, txn := range transactions {
				if txn.Run(confirmedBegin{s}); s.closed {
					s = p.connect()
				}
			}
			s.Close()
		})
	}
	group.Wait()
	final := h.Add(h.Schema.Audit(true), "the final audit")
	require.True(t, final.Run(s))
	return final
}

// TestModelAgreesWithPostgres shows that the model has PostgreSQL's semantics, and not those
// of the engine. It has one client and no cancellations, so its results do not depend on timing.
func TestModelAgreesWithPostgres(t *testing.T) { compareWithPostgres(t, false) }

// TestRacesAgreeWithPostgres adds cancellations. Even seeds have four clients, but no DDL, because
// PostgreSQL lets an older snapshot see TRUNCATE and new columns.
func TestRacesAgreeWithPostgres(t *testing.T) { compareWithPostgres(t, true) }

func compareWithPostgres(t *testing.T, races bool) {
	p := startPostgres(t)
	statements := 0
	for seed := *firstSeed; seed < *firstSeed+*seedCount; seed++ {
		clients := 1
		if races && seed%2 == 0 {
			clients = 4
		}

		h := &sqlmodel.History{Schema: sqlmodel.NewSchema(sqlmodel.Config{
			Seed: seed, Keys: []int{4, 6, 16}[seed%3], WritePercent: 60, FeaturePercent: 75,
			NoDDL: clients > 1, NoScripts: true, NoCancellations: !races, RechecksKeys: true,
		})}
		summary, v := h.Check(p.run(t, h, seed, clients))
		if v == nil {
			v = h.CheckAudits()
		}
		if v != nil {
			t.Errorf("seed %d: %s\n%s", seed, v.What, strings.Join(h.Report(v), "\n"))
		} else if !summary.Complete {
			t.Logf("seed %d: the search exceeded its bounds", seed)
		}
		statements += summary.Statements
	}
	t.Logf("compared %d statements", statements)
	require.Greater(t, statements, 100*int(*seedCount))
}

func TestScriptsAgreeWithPostgres(t *testing.T) {
	p := startPostgres(t)
	for _, script := range sqlmodel.Scripts() {
		script.Run(p.connect())
		require.NotZero(t, script.Steps[len(script.Steps)-1].Return)
		if v := script.CheckScript(); v != nil {
			t.Error(v.What)
		}
	}
}
