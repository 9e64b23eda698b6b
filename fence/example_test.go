package fence_test

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"log"
	"net/http"
	"net/http/httptest"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/fence"
	_ "github.com/holdfast-go/holdfast/store/memstore"
)

func ExampleHandler() {
	guard := new(fence.Memory)
	accounts := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Println("served", r.Method, r.URL.Path)
	})
	mux := http.NewServeMux()
	lockName := func(r *http.Request) string { return "lock:account:" + r.PathValue("id") }
	mux.Handle("/accounts/{id}", fence.Handler(guard, lockName, accounts))
	server := httptest.NewServer(mux)
	defer server.Close()

	// A real client passes its *holdfast.Lease.
	former, current := fence.Token("lock:account:7", 33), fence.Token("lock:account:7", 34)
	resp, err := fence.Client(nil, current).Get(server.URL + "/accounts/7")
	if err != nil {
		log.Fatal(err)
	}
	resp.Body.Close()
	_, err = fence.Client(nil, former).PostForm(server.URL+"/accounts/7", nil)
	fmt.Println("stale:", errors.Is(err, fence.ErrStale))
	// Output:
	// served GET /accounts/7
	// stale: true
}

func ExampleLeaseHandler() {
	var guard *fence.SQL // from fence.NewSQL

	lockName := func(r *http.Request) string { return "lock:account:" + r.PathValue("id") }
	remove := func(w http.ResponseWriter, r *http.Request, lease fence.Lease) error {
		err := guard.Do(r.Context(), lease, func(tx *sql.Tx) error {
			_, err := tx.ExecContext(r.Context(), "DELETE FROM account WHERE id = ?", r.PathValue("id"))
			return err
		})
		if err == nil {
			w.WriteHeader(http.StatusNoContent) // only after the commit
		}
		return err
	}
	http.Handle("DELETE /accounts/{id}", fence.LeaseHandler(lockName, remove))
}

func ExampleMemory_RRun() {
	ctx := context.Background()
	locks, err := holdfast.Open(ctx, "memory:", nil)
	if err != nil {
		log.Fatal(err)
	}
	defer locks.Close(ctx)
	var guard fence.Memory
	price, rw := 100, locks.RWMutex("price", nil)
	show := func() error {
		fmt.Println("price:", price)
		return nil
	}

	// Two readers hold the lock, and reach the resource in the opposite order.
	first, err := rw.RLock(ctx)
	if err != nil {
		log.Fatal(err)
	}
	err = rw.RDo(ctx, func(ctx context.Context, second *holdfast.Lease) error {
		return guard.RRun(ctx, second, show)
	})
	if err := errors.Join(err, guard.RRun(ctx, first, show), first.Unlock()); err != nil {
		log.Fatal(err)
	}

	// After a writer, the resource rejects them.
	err = rw.Do(ctx, func(ctx context.Context, writer *holdfast.Lease) error {
		return guard.Run(ctx, writer, func() error {
			price = 120
			return nil
		})
	})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println("stale:", errors.Is(guard.RRun(ctx, first, show), fence.ErrStale))
	// Output:
	// price: 100
	// price: 100
	// stale: true
}

func ExampleWithEpoch() {
	var guard fence.Memory
	accepted := func(lease fence.Lease) bool {
		return guard.Run(context.Background(), lease, func() error { return nil }) == nil
	}
	fromRedis, fromEtcd := fence.Token("job", 1798000000000000), fence.Token("job", 12)

	fmt.Println(accepted(fromRedis), accepted(fromEtcd))
	fmt.Println(accepted(fence.WithEpoch(fromEtcd, 1)), accepted(fromRedis))
	// Output:
	// true false
	// true false
}
