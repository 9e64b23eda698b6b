package main

import (
	"context"
	"errors"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/fence"
)

// A seller is one process of a sale.
type seller struct {
	Sale  sale
	Store string // the lock store's URL
	Lock  string // the lock's name
	Shop  string // the shop's database file
	Pause bool   // whether to pause after the next read
}

var errSoldOut = errors.New("sold out")

// sellOne reads the stock and writes it back, less one. If another seller writes between
// the two steps, that update is lost and the shop sells more than it has.
//
// One UPDATE statement would need no lock. The two steps stand for work that does not
// fit in a transaction, such as a call to a payment service.
func (s *seller) sellOne(ctx context.Context, shop *shop, lease *holdfast.Lease) error {
	stock, err := shop.readStock(ctx, lease)
	if err != nil {
		return err
	}
	if stock == 0 {
		return errSoldOut
	}
	if s.Pause {
		s.Pause = false
		pause()
	}
	return shop.placeOrder(ctx, lease, stock-1)
}

// sellLocked calls sellOne under the lock.
func (s *seller) sellLocked(ctx context.Context, shop *shop, locks *holdfast.Client) error {
	options := &holdfast.MutexOptions{Wait: time.Minute}
	if s.Pause {
		// To the store, a paused process is one that sends no renewals.
		options.TTL, options.NoRenew = 2*time.Second, true
	}
	// Real code should use the context that Do passes, which ends with the lease. This
	// seller ignores it, like a process that is paused just after its last check.
	return locks.Mutex(s.Lock, options).Do(ctx, func(_ context.Context, lease *holdfast.Lease) error {
		return s.sellOne(ctx, shop, lease)
	})
}

// sellAll sells until the stock is empty.
func (s *seller) sellAll(ctx context.Context) error {
	shop, err := openShop(ctx, s.Shop, s.Sale.Fenced)
	if err != nil {
		return err
	}
	defer shop.db.Close()
	locks, err := holdfast.Open(ctx, s.Store, nil)
	if err != nil {
		return err
	}
	defer locks.Close(ctx)

	for err == nil {
		if s.Sale.Locked {
			err = s.sellLocked(ctx, shop, locks)
		} else {
			err = s.sellOne(ctx, shop, nil)
		}
		switch {
		case errors.Is(err, errSoldOut):
			return nil
		case errors.Is(err, fence.ErrStale):
			err = shop.rejectOrder(ctx)
		case errors.Is(err, holdfast.ErrLost):
			err = nil // Do reports the loss, but cannot undo the write
		}
	}
	return err
}
