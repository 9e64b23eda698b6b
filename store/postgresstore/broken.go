package postgresstore

import (
	"context"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/holdfast-go/holdfast/internal/task"
)

// brokenConns returns closed connections to the application's pool. After a failed statement, pgx
// gives a silent server 15 seconds to cancel it, and the pool's Close would wait for that.
type brokenConns struct {
	patience context.Context
	giveUp   context.CancelFunc
	pending  *task.Group
}

func newBrokenConns() *brokenConns {
	b := &brokenConns{pending: task.NewGroup()}
	b.patience, b.giveUp = context.WithCancel(context.Background())
	return b
}

func (b *brokenConns) release(c *pgxpool.Conn) {
	if task.IsClosed(c.Conn().PgConn().CleanupDone()) {
		c.Release()
		return
	}
	if !b.pending.Go(func() { b.releaseAfterCleanup(c) }) {
		go b.releaseAfterCleanup(c)
	}
}

// releaseAfterCleanup prefers Release, because Hijack skips the pool's hook BeforeClose.
func (b *brokenConns) releaseAfterCleanup(c *pgxpool.Conn) {
	select {
	case <-c.Conn().PgConn().CleanupDone():
		c.Release()
	case <-b.patience.Done():
		c.Hijack() // pgx finishes the cleanup outside the pool.
	}
}

// close returns once the pool is rid of the connections, at the latest at the deadline.
func (b *brokenConns) close(deadline time.Time) {
	b.pending.Stop()
	defer b.giveUp()
	defer time.AfterFunc(time.Until(deadline), b.giveUp).Stop()
	b.pending.Wait()
}
