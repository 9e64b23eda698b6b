package holdfast_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"sync"
	"time"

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

// The URL selects the store, whose package the program must import. A service would
// pass a URL such as "redis://localhost:6379".
func ExampleOpen() {
	ctx := context.Background()
	locks, err := holdfast.Open(ctx, "memory:", &holdfast.Options{Label: "billing"})
	if err != nil {
		log.Fatal(err)
	}
	defer locks.Close(context.WithoutCancel(ctx))

	fmt.Println(locks.Store())
	// Output: memory
}

// Do excludes goroutines as well as processes, and returns the function's error.
func ExampleClient_Do() {
	ctx := context.Background()
	locks, err := holdfast.Open(ctx, "memory:", nil)
	if err != nil {
		log.Fatal(err)
	}
	defer locks.Close(ctx)

	stock := 2
	sell := func(ctx context.Context, _ *holdfast.Lease) error {
		if stock == 0 {
			return errors.New("sold out")
		}
		stock--
		return nil
	}
	var wg sync.WaitGroup
	for range 3 {
		wg.Go(func() {
			if err := locks.Do(ctx, "lock:item:hat", sell); err != nil {
				fmt.Println(err)
			}
		})
	}
	wg.Wait()
	// Output: sold out
}

// Wait limits only the wait for the lock, and the context's deadline limits the work too.
func ExampleMutex_Do() {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	locks, err := holdfast.Open(ctx, "memory:", nil)
	if err != nil {
		log.Fatal(err)
	}
	defer locks.Close(context.WithoutCancel(ctx))

	invoice := locks.Mutex("lock:invoice:42", &holdfast.MutexOptions{Wait: 5 * time.Second})
	started := false
	err = invoice.Do(ctx, func(ctx context.Context, lease *holdfast.Lease) error {
		started = true
		return charge(ctx, lease.Token())
	})
	switch {
	case !started && errors.Is(err, holdfast.ErrHeld): // The work may return the ErrHeld of another lock.
		fmt.Println("the invoice is busy")
	case errors.Is(err, holdfast.ErrLost):
		fmt.Println("another holder may have charged it too")
	case err != nil:
		fmt.Println(err)
	}
	// Output: charged with a token: true
}

func ExampleWithoutLeases() {
	ctx := context.Background()
	locks, err := holdfast.Open(ctx, "memory:", nil)
	if err != nil {
		log.Fatal(err)
	}
	defer locks.Close(ctx)

	sendReceipt := func(context.Context, *holdfast.Lease) error {
		fmt.Println("receipt sent")
		return nil
	}
	sent := make(chan error)
	err = locks.Do(ctx, "lock:order:7", func(ctx context.Context, _ *holdfast.Lease) error {
		background := holdfast.WithoutLeases(ctx)
		go func() { sent <- locks.Do(background, "lock:order:7", sendReceipt) }()
		fmt.Println("order confirmed")
		return nil
	})
	if err := errors.Join(err, <-sent); err != nil {
		log.Fatal(err)
	}
	// Output:
	// order confirmed
	// receipt sent
}
