package holdfast_test

import (
	"context"
	"fmt"
	"log"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/store/memstore"
)

// All clients together use at most four GPUs.
func ExampleSemaphore() {
	ctx := context.Background()
	locks, err := memstore.New(nil, nil)
	if err != nil {
		log.Fatal(err)
	}
	defer locks.Close(ctx)
	train := func(context.Context) error {
		_, err := locks.Semaphore("gpus", 4, nil).TryAcquire(ctx, 2)
		fmt.Println("another job:", err)
		return nil
	}

	gpus := locks.Semaphore("gpus", 4, nil)
	err = gpus.Do(ctx, 3, func(ctx context.Context, lease *holdfast.Lease) error {
		return train(ctx) // ctx is canceled if the permits are lost
	})
	if err != nil {
		log.Fatal(err)
	}
	// Output:
	// another job: lock "gpus": not enough free permits
}
