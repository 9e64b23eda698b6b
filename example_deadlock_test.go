package holdfast_test

import (
	"context"
	"errors"
	"log"

	"github.com/holdfast-go/holdfast"
)

// A call that fails to break a deadlock can start again once its outer lock is released.
func ExampleDeadlockPolicy() {
	ctx := context.Background()
	locks, err := holdfast.Open(ctx, "memory:", &holdfast.Options{Deadlocks: holdfast.BreakDeadlocks})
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
