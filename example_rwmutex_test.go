package holdfast_test

import (
	"context"
	"errors"
	"fmt"
	"log"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/store/memstore"
)

// Readers share the lock, and a writer has it alone.
func ExampleRWMutex() {
	ctx := context.Background()
	locks, err := memstore.New(nil, nil)
	if err != nil {
		log.Fatal(err)
	}
	defer locks.Close(ctx)

	catalog := locks.RWMutex("catalog", nil)
	first, err := catalog.RLock(ctx)
	if err != nil {
		log.Fatal(err)
	}
	second, err := catalog.RLock(ctx)
	if err != nil {
		log.Fatal(err)
	}
	_, err = catalog.TryLock(ctx)
	fmt.Println("a writer must wait:", errors.Is(err, holdfast.ErrHeld))

	if err := errors.Join(first.Unlock(), second.Unlock()); err != nil {
		log.Fatal(err)
	}
	err = catalog.Do(ctx, func(ctx context.Context, lease *holdfast.Lease) error {
		fmt.Println("writing with token", lease.Token())
		return nil
	})
	if err != nil {
		log.Fatal(err)
	}
	// Output:
	// a writer must wait: true
	// writing with token 3
}

// A writer lets readers in while it reads what it has written.
func ExampleLease_Downgrade() {
	ctx := context.Background()
	locks, err := memstore.New(nil, nil)
	if err != nil {
		log.Fatal(err)
	}
	defer locks.Close(ctx)
	rebuild := func(context.Context) error { fmt.Println("rebuilt"); return nil }
	export := func(context.Context) error { fmt.Println("exported"); return nil }

	catalog := locks.RWMutex("catalog", nil)
	err = catalog.Do(ctx, func(ctx context.Context, lease *holdfast.Lease) error {
		if err := rebuild(ctx); err != nil {
			return err
		}
		if err := lease.Downgrade(ctx); err != nil {
			return err
		}
		return export(ctx) // other readers may run now, but no writer
	})
	if err != nil {
		log.Fatal(err)
	}
	// Output:
	// rebuilt
	// exported
}
