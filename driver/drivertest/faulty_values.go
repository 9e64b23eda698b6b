package drivertest

import (
	"context"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// Get implements [driver.ValueStore].
func (f *Faulty) Get(ctx context.Context, name string) (driver.Value, error) {
	return forward(ctx, f, Call{Method: Get, Name: name}, func(ctx context.Context, s driver.ValueStore) (driver.Value, error) {
		return s.Get(ctx, name)
	})
}

// Put implements [driver.ValueStore].
func (f *Faulty) Put(ctx context.Context, p driver.Put) (driver.Value, error) {
	return forward(ctx, f, Call{Method: Put, Name: p.Name}, func(ctx context.Context, s driver.ValueStore) (driver.Value, error) {
		return s.Put(ctx, p)
	})
}

// Values implements [driver.ValueStore].
func (f *Faulty) Values(ctx context.Context) ([]driver.Value, error) {
	return forward(ctx, f, Call{Method: Values}, func(ctx context.Context, s driver.ValueStore) ([]driver.Value, error) {
		return s.Values(ctx)
	})
}

// WaitValue implements [driver.ValueStore]. A [Fault] can delay the call (Before), delay the
// notification (After) or drop it (LoseReply). A partition drops it too.
func (f *Faulty) WaitValue(ctx context.Context, name string, version int64) error {
	return awaitChange(ctx, f, Call{Method: WaitValue, Name: name}, func(ctx context.Context, s driver.ValueStore) error {
		return s.WaitValue(ctx, name, version)
	})
}

// Now implements [driver.ValueStore].
func (f *Faulty) Now(ctx context.Context, name string) (time.Time, error) {
	return forward(ctx, f, Call{Method: Now, Name: name}, func(ctx context.Context, s driver.ValueStore) (time.Time, error) {
		return s.Now(ctx, name)
	})
}

// UpdateLatch implements [driver.Latcher].
func (f *Faulty) UpdateLatch(ctx context.Context, u driver.LatchUpdate) (int64, error) {
	return forward(ctx, f, Call{Method: UpdateLatch, Name: u.Name}, func(ctx context.Context, s driver.Latcher) (int64, error) {
		return s.UpdateLatch(ctx, u)
	})
}

// Latch implements [driver.Latcher].
func (f *Faulty) Latch(ctx context.Context, name string) (driver.Latch, error) {
	return forward(ctx, f, Call{Method: Latch, Name: name}, func(ctx context.Context, s driver.Latcher) (driver.Latch, error) {
		return s.Latch(ctx, name)
	})
}

// Latches implements [driver.Latcher].
func (f *Faulty) Latches(ctx context.Context) ([]driver.Latch, error) {
	return forward(ctx, f, Call{Method: Latches}, func(ctx context.Context, s driver.Latcher) ([]driver.Latch, error) {
		return s.Latches(ctx)
	})
}

// WaitLatch implements [driver.Latcher], with the faults of [Faulty.WaitValue].
func (f *Faulty) WaitLatch(ctx context.Context, l driver.Latch) error {
	return awaitChange(ctx, f, Call{Method: WaitLatch, Name: l.Name}, func(ctx context.Context, s driver.Latcher) error {
		return s.WaitLatch(ctx, l)
	})
}

// Transfer implements [driver.Transferer].
func (f *Faulty) Transfer(ctx context.Context, t driver.Transfer) (driver.Grant, error) {
	sent := time.Now()
	c := Call{Method: Transfer, Name: t.From.Name, Owner: t.To, Hold: t.From}
	g, err := forward(ctx, f, c, func(ctx context.Context, s driver.Transferer) (driver.Grant, error) {
		return s.Transfer(ctx, t)
	})
	if err == nil {
		g.Validity.Sent = sent
	}
	return g, err
}

// awaitChange forwards a call that waits for a notification.
func awaitChange[S any](ctx context.Context, f *Faulty, c Call, wait func(context.Context, S) error) error {
	s, err := innerAs[S](f)
	if err != nil {
		return err
	}
	c.N = f.nextSeq()
	fault := f.record(c)
	inner, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(f.lifetime, cancel)()
	if sleep(inner, fault.Before) {
		err = wait(inner, s)
	}
	if err == nil && (fault.LoseReply || !sleep(inner, fault.After) || !f.connected()) {
		<-inner.Done()
	}
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case f.lifetime.Err() != nil:
		return driver.ErrClosed
	}
	return err
}
