package mysqlstore

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

type status struct {
	primary, autocommit bool
	now                 int64 // Unix microseconds
}

// status reads the state of one connection, and adapts the pool to it.
func (b *backend) status(ctx context.Context) (s status, err error) {
	err = b.query(ctx, plain("status", nil), nil, &s.primary, &s.autocommit, &s.now)
	switch {
	case errors.Is(err, driver.ErrUnknown):
		return s, fmt.Errorf("%w: the server did not reply; check its state and the network", driver.ErrUnavailable)
	case err != nil:
		return s, err
	}
	if !s.autocommit {
		b.noAutocommit.Store(true)
	}
	if !s.primary {
		b.reconnect()
	}
	return s, nil
}

// checkWritable returns the reason, if there is one, why $writable was false.
func (b *backend) checkWritable(ctx context.Context) error {
	s, err := b.status(ctx)
	switch {
	case err != nil:
		return err
	case !s.primary:
		return errReadOnly
	case !s.autocommit:
		return errConflict // The call is repeated, now with autocommit.
	}
	return nil
}

// write returns the number of affected rows, or the reason why no row could be affected.
func (b *backend) write(ctx context.Context, c call) (int, error) {
	affected, _, err := b.exec(ctx, c)
	if err == nil && affected == 0 {
		err = b.checkWritable(ctx)
	}
	return int(affected), err
}

func (b *backend) Ping(ctx context.Context) error {
	if b.owned { // The connector has a limit for each address.
		start := time.Now()
		conn, err := b.db.Conn(ctx)
		if err != nil {
			return lockerr.Explain(ctx, start, b.classify(notSentError{err}))
		}
		conn.Close()
	}
	return lockerr.Request(b.timeout).Do(ctx, func(ctx context.Context) error {
		s, err := b.status(ctx)
		if err == nil && !s.primary {
			return errReadOnly
		}
		return err
	})
}

func (b *backend) Now(ctx context.Context) (time.Time, error) {
	s, err := b.status(ctx)
	if err != nil {
		return time.Time{}, err
	}
	return time.UnixMicro(s.now), nil
}
