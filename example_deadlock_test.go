package holdfast_test

import (
	"context"
	"errors"
	"fmt"
	"log"

	"github.com/holdfast-go/holdfast"
)

// A call that fails to break a deadlock can start again once its outer lock is released.
func ExampleDeadlockPolicy() {
	ctx, url := context.Background(), "memory:"
	locks, err := holdfast.Open(ctx, url, &holdfast.Options{Deadlocks: holdfast.BreakDeadlocks})
	if err != nil {
		log.Fatal(err)
	}
	defer locks.Close(ctx)
	transfer := func(context.Context, *holdfast.Lease) error { return nil }

	err = locks.Do(ctx, "account:1", func(ctx context.Context, _ *holdfast.Lease) error {
		return locks.Do(ctx, "account:2", transfer) // this ctx carries account:1
	})
	if errors.Is(err, holdfast.ErrDeadlock) {
		log.Print(err) // names the members, as does HeldError.Deadlock
	}
}

// A deadlock is found only if the inner call's context carries the outer lease.
func ExampleClient_Deadlocks() {
	ctx := context.Background()
	locks, err := holdfast.Open(ctx, "memory:", nil)
	if err != nil {
		log.Fatal(err)
	}
	defer locks.Close(ctx)

	outer, err := locks.Mutex("account:1", nil).Lock(ctx)
	if err != nil {
		log.Fatal(err)
	}
	defer outer.Unlock()
	inner, err := locks.Mutex("account:2", nil).Lock(outer.Bind(ctx)) // ctx alone would hide a cycle
	if err != nil {
		log.Fatal(err)
	}
	defer inner.Unlock()

	deadlocks, err := locks.Deadlocks(ctx)
	fmt.Println(deadlocks, err)
	// Output: [] <nil>
}
