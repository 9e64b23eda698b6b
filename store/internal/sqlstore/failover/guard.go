package failover

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/send"
	"github.com/holdfast-go/holdfast/store/internal/standin"
)

const (
	// readingLife is how long a read of the life explains why a grant has had no result. Contention also causes that.
	readingLife = 100 * time.Millisecond
	// lateGrant is how much longer than usual a grant may take before it needs confirming.
	lateGrant = time.Second
)

// A Renewer has the method of driver.Store that standin.Server needs too.
type Renewer interface {
	Renew(context.Context, []driver.Hold, func(int, driver.Validity, error))
}

// A Guard follows the life of the server for one client.
type Guard struct {
	backend sqlstore.Backend
	tasks   *task.Group
	sender  *send.Sender
	Renewer

	latest  atomic.Pointer[reading] // never nil
	used    atomic.Bool             // the client has had a grant, so a missing row is a loss
	latency atomic.Int64            // the usual time of a statement; 0 before the first

	missed    atomic.Bool  // the latest watch has found no row
	slow      atomic.Bool  // the latest watch has taken too long to be of use
	beginning atomic.Bool  // a life is being begun in the background
	patient   atomic.Int32 // watches that are running on the client's own connection
}

// A reading is the result of a read of the life.
type reading struct {
	standin.Status
	at     time.Time
	pauses bool // Opens is the end of a pause
}

// NewGuard returns a guard that knows no life yet.
func NewGuard(b sqlstore.Backend, tasks *task.Group, sender *send.Sender, store Renewer) *Guard {
	g := &Guard{backend: b, tasks: tasks, sender: sender, Renewer: store}
	g.latest.Store(new(reading))
	return g
}

// Life returns the life that the client has seen last, if any.
func (g *Guard) Life() standin.Life { return g.latest.Load().Life }

// LifeOfGrant returns the life of a grant, given the result of Life before its request. The first
// request on new tables begins the life itself.
func (g *Guard) LifeOfGrant(before standin.Life) standin.Life {
	if r := g.latest.Load(); before.ID == "" && !r.pauses {
		return r.Life
	}
	return before
}

// Grant calls run, a statement that grants ops. The caller has a slot.
//
// After a failover, that statement grants nothing, and reports no holder either. Grant then reads the life,
// and begins a new one if nobody has yet. During the pause, it returns a lockerr.Recovery.
func (g *Guard) Grant(ctx context.Context, ops []*sqlstore.Op, undecided func(*sqlstore.Op) bool, run func() error) error {
	sent := time.Now()
	if err := run(); err != nil {
		return err
	}
	took := time.Since(sent)
	usual := g.measure(took)
	if slices.ContainsFunc(ops, func(op *sqlstore.Op) bool { return op.Applied }) {
		g.used.Store(true)
		if took > lateGrant+2*usual {
			return g.sender.AfterWrite(g.confirm(ctx, sent))
		}
		return nil
	}
	if !slices.ContainsFunc(ops, undecided) {
		return nil
	}
	r, err := g.latest.Load(), error(nil)
	if time.Since(r.at) > readingLife {
		r, err = g.settle(ctx)
	}
	if err != nil || !r.paused() {
		return send.BeforeRequest(err)
	}
	cause := fmt.Sprintf("the database has crashed, failed over or been restored, and grants no lock for %v so that holders can return", sqlstore.Pause)
	return lockerr.Recovery{ID: r.ID, End: r.Opens, Cause: cause}.Refusal("wait longer")
}

// measure records the time of a statement, and returns the usual one before it. One that has hung must
// not make the client patient with the next.
func (g *Guard) measure(took time.Duration) (usual time.Duration) {
	if usual = time.Duration(g.latency.Load()); usual == 0 {
		usual = took
	}
	g.latency.Store(int64(min(took, 2*usual+50*time.Millisecond)))
	return usual
}

// confirm checks that a late grant is from the present life. Suppose that the primary grants a lock of a
// batch, and dies during the read that follows for the others. The caller learns of its grant only when
// that read has failed. The standby's pause may be over by then, and the lock may have another holder.
func (g *Guard) confirm(ctx context.Context, sent time.Time) error {
	r, err := g.settle(ctx)
	if err == nil && r.Opens.After(sent) {
		return fmt.Errorf("%w: the database has failed over during the request", driver.ErrUnknown)
	}
	return err
}

func (r *reading) paused() bool { return r.pauses && time.Now().Before(r.Opens) }

// Begin writes the row of the life before anybody locks. If the first lock wrote it, a standby could lack
// both the row and that hold. It would then pass for a new database, and grant without a pause. The
// caller has a slot.
func (g *Guard) Begin(ctx context.Context) error {
	_, err := g.settle(ctx)
	return err
}

// settle returns the life, which it first begins if the row is not current. The caller has a slot.
func (g *Guard) settle(ctx context.Context) (*reading, error) {
	for {
		row, err := g.backend.Life(ctx)
		if err == nil && row.Current {
			return g.record(row), nil
		}
		if err == nil {
			err = g.backend.BeginLife(ctx, g.used.Load())
		}
		if err != nil {
			return nil, err
		}
	}
}

func (g *Guard) record(row sqlstore.Life) *reading {
	r := &reading{at: time.Now()}
	left := time.Duration(max(row.Since, row.Opens)-row.Now) * time.Microsecond
	if left > sqlstore.MaxPauseLeft { // The server's clock was set back.
		left = 0
	}
	r.ID, r.Opens, r.pauses = strconv.FormatInt(row.Since, 10), r.at.Add(left), row.Opens != 0
	g.latest.Store(r)
	return r
}
