package postgresstore

import (
	"cmp"
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
)

// learnTimeout limits each step of a survey that waits for the server.
const learnTimeout = 10 * time.Second

// A survey borrows connections of an application's pool, to see where they lead.
type survey struct {
	pool *pgxpool.Pool
	full bool // the pool was full at the start

	placed  func()          // called once the survey has its place in the pool
	record  func(*pgx.Conn) // called with each connection that has replied
	learned func()          // called when such a connection is back in the pool
}

// run returns all connections within closeWait of the end of ctx.
func (s *survey) run(ctx context.Context) {
	defer s.placed()
	if s.examineIdle(ctx) || ctx.Err() != nil {
		return
	}
	wait := ctx
	if !s.full {
		var cancel context.CancelFunc
		wait, cancel = context.WithTimeout(ctx, learnTimeout)
		defer cancel()
	}
	c, err := s.pool.Acquire(&placeContext{Context: wait, placed: s.placed})
	if s.placed(); err == nil {
		s.examine(ctx, c)
	}
}

// examineIdle reports whether an idle connection has replied. Acquire would ping one, and on a
// silent network nothing can end that ping. Only AcquireAllIdle sends none. It takes all idle
// connections, and the pool then counts them as just used, so each must reply.
func (s *survey) examineIdle(ctx context.Context) bool {
	hooks, cancel := context.WithTimeout(ctx, learnTimeout)
	defer cancel()
	var replied atomic.Bool
	var wg sync.WaitGroup
	for _, c := range s.pool.AcquireAllIdle(&placeContext{Context: hooks, placed: s.placed}) {
		s.placed()
		wg.Go(func() {
			if s.examine(ctx, c) {
				replied.Store(true)
			}
		})
	}
	wg.Wait()
	return replied.Load()
}

// examine records the target of c and releases it. It reports whether c has replied.
func (s *survey) examine(ctx context.Context, c *pgxpool.Conn) bool {
	limit := cmp.Or(s.pool.Config().PingTimeout, learnTimeout)
	if err := probe(ctx, c.Conn(), limit); err != nil {
		c.Conn().Close(context.Background()) // It only writes a few bytes.
		c.Release()
		return false
	}
	s.record(c.Conn())
	c.Release()
	s.learned()
	return true
}

// probe makes the target of c known, and checks that c replies. It goes on for closeWait after the
// end of ctx, because a failure costs the application its connection.
func probe(ctx context.Context, c *pgx.Conn, limit time.Duration) (err error) {
	// If a context ended the statement, pgx would keep the connection while it tries to cancel that.
	socket := c.PgConn().Conn()
	patience, giveUp := context.WithTimeout(context.Background(), limit)
	defer giveUp()
	defer context.AfterFunc(ctx, func() { time.AfterFunc(closeWait, giveUp) })()
	stop := context.AfterFunc(patience, func() {
		if socket.SetReadDeadline(time.Now()) != nil { // A tunnel may have no deadlines.
			socket.Close()
		}
	})

	if knownInfo(c) == nil {
		_, err = connInfoOf(context.Background(), c, false)
	} else {
		_, err = exchange(context.Background(), c.PgConn(), nil, 0)
	}
	if !stop() {
		return patience.Err()
	}
	return err
}

// A placeContext reports when a pool's Acquire has taken a place, and waits for the server. Acquire
// calls Done once before that, to see whether the context has ended already.
type placeContext struct {
	context.Context
	calls  atomic.Int32
	placed func()
}

func (c *placeContext) Done() <-chan struct{} {
	if c.calls.Add(1) == 2 {
		c.placed()
	}
	return c.Context.Done()
}
