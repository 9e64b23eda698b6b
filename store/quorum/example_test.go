package quorum_test

import (
	"context"
	"fmt"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/memstore"
	"github.com/holdfast-go/holdfast/store/quorum"
)

// New accepts any stores that support voting. For Redis, redisstore.Open with a
// redlock:// URL is simpler.
func ExampleNew() {
	ctx := context.Background()
	locks, err := quorum.New([]driver.Store{
		memstore.NewServer().Store(), memstore.NewServer().Store(), memstore.NewServer().Store(),
	}, nil)
	if err != nil {
		fmt.Println(err)
		return
	}
	defer locks.Close(ctx)

	err = locks.Do(ctx, "invoice:42", func(ctx context.Context, lease *holdfast.Lease) error {
		fmt.Println("locked with a fencing token:", lease.Token() > 0)
		return nil
	})
	fmt.Println(err)
	// Output:
	// locked with a fencing token: true
	// <nil>
}
