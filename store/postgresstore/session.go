package postgresstore

import (
	"context"
	"errors"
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
	// prepared has nil for a statement that has run once. It is nil if none may be prepared.
	prepared map[string]*pgconn.StatementDescription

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
		s.prepared = make(map[string]*pgconn.StatementDescription)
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
	var batch pgconn.Batch
	if s.setIsolation { // At a stricter level, requests for different names would conflict.
		batch.ExecParams("SET transaction_isolation = 'read committed'", nil, nil, nil, nil)
	}
	if s.setPlanner {
		if err := s.queue(ctx, &batch, planner(), []string{"true"}); err != nil {
			return nil, err
		}
	}
	if err := s.queue(ctx, &batch, st, args); err != nil {
		return nil, err
	}
	var records []record
	results := s.conn.ExecBatch(ctx, &batch)
	for results.NextResult() {
		records = records[:0]
		for rows := results.ResultReader(); rows.NextRow(); {
			r := make(record, len(rows.Values()))
			for i, v := range rows.Values() {
				r[i] = string(v)
			}
			records = append(records, r)
		}
	}
	// Rows arrive before the commit, so they count only if the whole reply has arrived.
	err := results.Close()
	if sqlState(err) == noPreparedStatement && s.prepared != nil { // after DISCARD ALL, for example
		s.prepared, s.setPlanner = nil, true
		return s.query(ctx, st, args)
	}
	if err != nil {
		return nil, err
	}
	return records, nil
}

func (s *session) queue(ctx context.Context, batch *pgconn.Batch, st statement, args []string) (err error) {
	values := make([][]byte, len(args))
	for i, arg := range args {
		values[i] = []byte(arg)
	}
	// Preparing takes a round trip, which a statement that runs only once does not repay.
	description, used := s.prepared[st.name]
	if used && description == nil {
		if description, err = s.conn.Prepare(ctx, st.name, st.text, nil); err != nil {
			return err
		}
	}
	if s.prepared != nil {
		s.prepared[st.name] = description
	}
	if used {
		batch.ExecStatement(description, values, nil, nil)
	} else {
		batch.ExecParams(st.text, values, nil, nil, nil)
	}
	return nil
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
	return records, classify(err, true)
}

// listenConfig returns the settings of the latest connection, unless it leads to a pooler.
// LISTEN would succeed there, but the notifications would go to the pooler's other clients.
func (ss *sessions) listenConfig(context.Context) (*pgx.ConnConfig, error) {
	if s := ss.latest.Load(); s != nil && s.direct {
		return s.config.Copy(), nil
	}
	return nil, errors.ErrUnsupported
}
