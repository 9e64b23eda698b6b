package holdfast_test

import (
	"context"
	"fmt"

	"github.com/holdfast-go/holdfast"
	_ "github.com/holdfast-go/holdfast/store/memstore" // registers memory:
)

func charge(ctx context.Context, token int64) error {
	fmt.Println("charged with a token:", token > 0)
	return ctx.Err()
}

func Example() {
	ctx := context.Background()
	locks, err := holdfast.Open(ctx, "memory:jobs", nil) // open one client per program
	if err != nil {
		fmt.Println(err)
		return
	}
	defer locks.Close(ctx)

	err = locks.Do(ctx, "lock:invoice:42", func(ctx context.Context, lease *holdfast.Lease) error {
		return charge(ctx, lease.Token()) // ctx is canceled if the lock is lost
	})
	if err != nil {
		fmt.Println(err)
	}
	// Output: charged with a token: true
}
