package postgresstore

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

// A session is what the store knows about one pgx connection.
type session struct {
	conn   *pgconn.PgConn
	config *pgx.ConnConfig

	// direct is false behind a pooler, where the next transaction may run in another
	// server process. Nothing may then be left in the process: no prepared statement, no
	// setting and no LISTEN.
	direct bool
	// prepared has false for a statement that has run once. It is nil if none may be prepared.
	prepared map[string]bool

	// These say what each transaction must set first.
	setPlanner, setIsolation bool
}

const sessionKey = "holdfast.session"

var planner = sync.OnceValue(func() statement { return load("planner") })

// sessionOf examines a connection on its first use. An owned connection is one that the
// application does not share.
func sessionOf(ctx context.Context, c *pgx.Conn, owned bool) (*session, error) {
	conn := c.PgConn()
	if s, ok := conn.CustomData()[sessionKey].(*session); ok {
		return s, nil
	}
	s := &session{conn: conn, config: c.Config()}
	info, err := s.query(ctx, load("session"), nil)
	if err != nil {
		return nil, err
	}
	s.direct = info[0].int(0) == int64(conn.PID()) // A pooler announces a process ID of its own.
	prepare := s.direct && s.config.DefaultQueryExecMode == pgx.QueryExecModeCacheStatement
	if owned && prepare {
		if _, err := s.query(ctx, planner(), []string{"false"}); err != nil {
			return nil, err
		}
	}
	if prepare {
		s.prepared = make(map[string]bool)
	}
	s.setPlanner, s.setIsolation = !(owned && prepare), info[0][1] != "read committed"
	conn.CustomData()[sessionKey] = s
	return s, nil
}

// query runs st as one transaction. Once st is prepared, that takes one round trip.
func (s *session) query(ctx context.Context, st statement, args []string) ([]record, error) {
	if st.name == "" {
		return nil, s.conn.Exec(ctx, st.text).Close()
	}
	executions := make([]execution, 0, 3)
	if s.setIsolation { // At a stricter level, requests for different names would conflict.
		executions = append(executions, execution{text: "SET transaction_isolation = 'read committed'"})
	}
	if s.setPlanner {
		e, err := s.prepare(ctx, planner(), []string{"true"})
		if err != nil {
			return nil, err
		}
		executions = append(executions, e)
	}
	e, err := s.prepare(ctx, st, args)
	if err != nil {
		return nil, err
	}
	records, err := exchange(ctx, s.conn, append(executions, e))
	if sqlState(err) == noPreparedStatement && s.prepared != nil { // after DISCARD ALL, for example
		s.prepared, s.setPlanner = nil, true
		return s.query(ctx, st, args)
	}
	return records, err
}

// prepare prepares st on its second use. That takes a round trip, which a statement that runs
// only once does not repay.
func (s *session) prepare(ctx context.Context, st statement, args []string) (execution, error) {
	prepared, used := s.prepared[st.name]
	if used && !prepared {
		if _, err := s.conn.Prepare(ctx, st.name, st.text, nil); err != nil {
			return execution{}, err
		}
	}
	if s.prepared != nil {
		s.prepared[st.name] = used
	}
	if used {
		return execution{prepared: st.name, args: args}, nil
	}
	return execution{text: st.text, args: args}, nil
}

// sessions runs statements on the pgx connections of one pool.
type sessions struct{ latest atomic.Pointer[session] }

// queryConn runs st on c, and returns an error of package driver.
func (ss *sessions) queryConn(ctx context.Context, c *pgx.Conn, owned bool, st statement, args []string) ([]record, error) {
	s, err := sessionOf(ctx, c, owned)
	if err != nil {
		return nil, classify(err, false)
	}
	ss.latest.Store(s)
	records, err := s.query(ctx, st, args)
	if !s.direct && errors.Is(err, context.DeadlineExceeded) {
		err = fmt.Errorf("%w; the pooler at this address may have no free connection to the server", err)
	}
	return records, classify(err, true)
}

// listenConfig returns the settings of the latest connection, unless it leads to a pooler.
// LISTEN would succeed there, but the notifications would go to the pooler's other clients.
func (ss *sessions) listenConfig(context.Context) (*pgx.ConnConfig, error) {
	if !ss.isDirect() {
		return nil, errors.ErrUnsupported
	}
	return ss.latest.Load().config.Copy(), nil
}

// isDirect reports whether the latest connection is known to lead to the server itself.
func (ss *sessions) isDirect() bool {
	s := ss.latest.Load()
	return s != nil && s.direct
}
