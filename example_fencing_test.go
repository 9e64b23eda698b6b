package holdfast_test

import (
	"context"
	"errors"
	"fmt"
	"log"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/fence"
	"github.com/holdfast-go/holdfast/holdfasttest"
)

// A lock cannot stop a process that pauses between its last check and its write.
// A resource that checks the token of each read and write rejects the late write.
func ExampleLease_Token() {
	ctx := context.Background()
	lab := holdfasttest.New()
	defer lab.Close()

	var guard fence.Memory // compares lease.Token() with the greatest token so far
	balance := 100
	lockAndRead := func() (lease *holdfast.Lease, read int) {
		lease, err := lab.Client(nil).Mutex("account", nil).Lock(ctx)
		if err != nil {
			log.Fatal(err)
		}
		if err := guard.Run(ctx, lease, func() error { read = balance; return nil }); err != nil {
			log.Fatal(err)
		}
		return lease, read
	}
	write := func(lease *holdfast.Lease, n int) error {
		return guard.Run(ctx, lease, func() error { balance = n; return nil })
	}

	paused, a := lockAndRead()
	defer paused.Unlock()
	lab.Lose("account") // as if the lock had expired
	next, b := lockAndRead()
	defer next.Unlock()

	fmt.Println("paused holder rejected:", errors.Is(write(paused, a+1), fence.ErrStale))
	fmt.Println("new holder:", write(next, b+10))
	fmt.Println("balance:", balance)
	// Output:
	// paused holder rejected: true
	// new holder: <nil>
	// balance: 110
}
