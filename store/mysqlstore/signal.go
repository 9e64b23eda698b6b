package mysqlstore

import (
	"bytes"
	"context"
	sqldriver "database/sql/driver"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
)

// A signalSession implements each signal as a session lock, that of GET_LOCK.
type signalSession struct {
	conn       sqldriver.Conn
	id         int64 // from the greeting
	statements map[string]string
	connector  *connector
	grace      time.Duration // interruptGrace, except in tests
}

// interruptGrace is how long a canceled wait may take to end without losing its connection.
const interruptGrace = 100 * time.Millisecond

var _ sqlstore.Signaler = (*backend)(nil)

// OpenSignals refuses Galera, which does not replicate session locks and in some versions forbids
// them. It also refuses a pooler, where they would occupy sessions that renewals need.
func (b *backend) OpenSignals(ctx context.Context) (sqlstore.SignalSession, error) {
	if b.connector.learned.galera.Load() {
		return nil, errors.ErrUnsupported
	}
	var greeted *greetedConn
	c := *b.connector
	c.dial = func(ctx context.Context, network, addr string) (net.Conn, error) {
		conn, err := b.connector.dial(ctx, network, addr)
		if err != nil {
			return nil, err
		}
		greeted = &greetedConn{Conn: conn}
		return greeted, nil
	}
	conn, err := c.Connect(ctx)
	if err != nil {
		return nil, err
	}
	s := &signalSession{conn, greeted.sessionID(), b.statements, b.connector, interruptGrace}
	// A pooler may pin a session as soon as a statement mentions GET_LOCK.
	if _, err := s.evaluate(ctx, "0"); err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

func signalName(id int64) string { return fmt.Sprintf("'holdfast:%016x'", uint64(id)) }

func (s *signalSession) Set(ctx context.Context, raise, lower []int64) error {
	var calls []string
	for _, id := range lower {
		calls = append(calls, "RELEASE_LOCK("+signalName(id)+")")
	}
	for _, id := range raise {
		calls = append(calls, "GET_LOCK("+signalName(id)+", 0)")
	}
	// CONCAT_WS evaluates all its arguments, even after a NULL.
	_, err := s.evaluate(ctx, "LENGTH(CONCAT_WS('', "+strings.Join(calls, ", ")+"))")
	return err
}

// Await does not leave cancellation to the driver, which would cut the connection. The server
// would log that for every client that gives up and exits.
func (s *signalSession) Await(ctx context.Context, id int64) (sqlstore.SignalState, error) {
	if err := ctx.Err(); err != nil {
		return 0, err
	}
	running, cut := context.WithCancel(context.WithoutCancel(ctx))
	defer cut()
	interrupted := make(chan struct{})
	stop := context.AfterFunc(ctx, func() {
		defer close(interrupted)
		time.AfterFunc(s.grace, cut)
		s.interrupt(running, id)
	})
	state, err := s.evaluate(running, macros{"signal": signalName(id)}.expand(s.statements["signal_await"]))
	if !stop() {
		<-interrupted
	}
	return sqlstore.SignalState(state), err
}

// interrupt ends the session's wait for a signal from a new connection. That may lead to another
// server, where the session's ID belongs to somebody else, so it looks for the wait first.
func (s *signalSession) interrupt(ctx context.Context, id int64) {
	conn, err := s.connector.Connect(ctx)
	if err != nil {
		return
	}
	defer conn.Close()
	find := interpolate(macros{"signal": signalName(id)}.expand(s.statements["signal_find"]), []any{s.id})
	if waits, _ := queryValue(ctx, conn, find); waits == int64(1) {
		_, _ = conn.(sqldriver.ExecerContext).ExecContext(ctx, fmt.Sprint("KILL QUERY ", s.id), nil) // if it fails, the connection is cut
	}
}

func (s *signalSession) Close() { s.conn.Close() }

// evaluate returns the value of an integer expression that is not negative.
func (s *signalSession) evaluate(ctx context.Context, expression string) (int64, error) {
	text := interpolate(macros{"expression": expression}.expand(s.statements["signal"]), []any{s.id})
	value, err := queryValue(ctx, s.conn, text)
	if err != nil {
		return 0, err
	}
	switch n, ok := value.(int64); {
	case !ok:
		return 0, errReadOnly
	case n < 0:
		return 0, errors.ErrUnsupported
	default:
		return n, nil
	}
}

// queryValue runs a query for one row with one column.
func queryValue(ctx context.Context, conn sqldriver.Conn, text string) (sqldriver.Value, error) {
	rows, err := conn.(sqldriver.QueryerContext).QueryContext(ctx, text, nil)
	if err != nil {
		return nil, err
	}
	row := make([]sqldriver.Value, 1)
	err = errors.Join(rows.Next(row), rows.Close())
	return row[0], err
}

// A greetedConn keeps the start of the server's greeting, which comes before any TLS. The driver
// does not reveal it.
type greetedConn struct {
	net.Conn
	start [128]byte
	n     int
}

func (c *greetedConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.n += copy(c.start[c.n:], p[:n])
	return n, err
}

// sessionID returns the ID that follows the packet's header and the server's version, or -1.
func (c *greetedConn) sessionID() int64 {
	if _, rest, _ := bytes.Cut(c.start[4:], []byte{0}); len(rest) >= 4 {
		return int64(binary.LittleEndian.Uint32(rest))
	}
	return -1
}
