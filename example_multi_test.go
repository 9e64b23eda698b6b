package holdfast_test

import (
	"context"
	"fmt"
	"log"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/store/memstore"
)

// A transfer locks both accounts. One in the other direction cannot deadlock with it.
func ExampleMulti() {
	ctx := context.Background()
	locks, err := memstore.New(nil, nil)
	if err != nil {
		log.Fatal(err)
	}
	defer locks.Close(ctx)
	from, to := "account:7", "account:3"
	transfer := func(_ context.Context, from, to *holdfast.Lease) error {
		fmt.Println("from", from.Name(), "with token", from.Token())
		fmt.Println("to", to.Name(), "with token", to.Token())
		return nil
	}

	accounts := locks.Multi([]string{from, to}, nil)
	err = accounts.Do(ctx, func(ctx context.Context, held *holdfast.MultiLease) error {
		return transfer(ctx, held.Lease(from), held.Lease(to))
	})
	if err != nil {
		log.Fatal(err)
	}
	// Output:
	// from account:7 with token 2
	// to account:3 with token 1
}
