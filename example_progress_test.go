package holdfast_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"time"

	"github.com/holdfast-go/holdfast"
	_ "github.com/holdfast-go/holdfast/store/memstore"
)

// A leader whose loop hangs makes way for a standby.
func ExampleLease_Progress() {
	ctx := context.Background()
	locks, err := holdfast.Open(ctx, "memory:", nil)
	if err != nil {
		log.Fatal(err)
	}
	defer locks.Close(ctx)
	dispatch := func(context.Context) error { return errors.New("nothing is left to dispatch") }

	election := locks.Election("dispatcher", &holdfast.ElectionOptions{ProgressTimeout: time.Minute})
	err = election.Do(ctx, "", func(ctx context.Context, lease *holdfast.Lease) error {
		for lease.Progress() == nil {
			if err := dispatch(ctx); err != nil { // one turn of your loop, with its pause
				return err
			}
		}
		return nil // Do returns why the lease has ended.
	})
	fmt.Println(err)
	// Output: nothing is left to dispatch
}
