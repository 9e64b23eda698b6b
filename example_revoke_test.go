package holdfast_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/store/memstore"
)

// revokeOld revokes every lock that has been held for at least limit.
func revokeOld(ctx context.Context, locks *holdfast.Client, limit time.Duration) error {
	holders, err := locks.Holders(ctx)
	if err != nil {
		return err
	}
	for _, h := range holders {
		if h.Resting || h.Since.IsZero() || time.Since(h.Since) < limit {
			continue
		}
		err := locks.Revoke(ctx, h, nil) // never affects a later holder
		if err != nil && !errors.Is(err, holdfast.ErrNotHeld) {
			return err
		}
	}
	return nil
}

// Revoke ends the holder's lease. The lock is free once the holder releases it or
// its TTL ends.
func ExampleClient_Revoke() {
	server := memstore.NewServer()
	worker, err := memstore.New(server, nil)
	if err != nil {
		log.Fatal(err)
	}
	defer worker.Close(context.Background())
	operator, err := memstore.New(server, nil)
	if err != nil {
		log.Fatal(err)
	}
	defer operator.Close(context.Background())

	lease, err := worker.Mutex("import", nil).Lock(context.Background())
	if err != nil {
		log.Fatal(err)
	}
	if err := revokeOld(context.Background(), operator, 0); err != nil {
		log.Fatal(err)
	}
	<-lease.Context().Done()
	fmt.Println(context.Cause(lease.Context()))
	fmt.Println(lease.Unlock())
	// Output:
	// revoked by an operator
	// <nil>
}
