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

// tenants maps each URL to a separate in-memory store.
var tenants = map[string]*memstore.Server{
	"tenant:red": memstore.NewServer(), "tenant:blue": memstore.NewServer(),
}

func init() { holdfast.Register("tenant", openTenant) }

func openTenant(_ context.Context, url string, o *holdfast.Options) (*holdfast.Client, error) {
	server := tenants[url]
	if server == nil {
		return nil, fmt.Errorf("%w: no such tenant", holdfast.ErrInvalid)
	}
	if o == nil {
		o = &holdfast.Options{}
	}
	return memstore.New(server, &memstore.Options{Client: *o})
}

// Register adds a URL scheme to Open. It is usually called from init.
func ExampleRegister() {
	for _, url := range []string{"tenant:red", "tenant:blue", "tenant:grey"} {
		locks, err := holdfast.Open(context.Background(), url, nil)
		if err != nil {
			fmt.Println(err)
			continue
		}
		defer locks.Close(context.Background())
		lease, err := locks.Mutex("job", nil).TryLock(context.Background())
		if err != nil {
			log.Fatal(err)
		}
		defer lease.Unlock()
		fmt.Println(url, "works")
	}
	// Output:
	// tenant:red works
	// tenant:blue works
	// open store: invalid: no such tenant
}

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

// Call Diagnose at startup or in a health check to find settings that can lose locks.
func ExampleClient_Diagnose() {
	ctx := context.Background()
	locks, err := holdfast.Open(ctx, "memory:", nil)
	if err != nil {
		log.Fatal(err)
	}
	defer locks.Close(ctx)

	found, err := locks.Diagnose(ctx)
	if err != nil {
		log.Fatal(err)
	}
	for _, f := range found {
		if f.Severity >= holdfast.Warning {
			log.Printf("%v: %s. %s %s", f.Severity, f.Found, f.Risk, f.Remedy)
		}
	}
	fmt.Println(found[0].Found)
	// Output: nothing to configure; locks exist only in this process
}

// A call that fails to break a deadlock can start again once its outer lock is released.
func ExampleDeadlockPolicy() {
	ctx, url := context.Background(), "memory:"
	locks, err := holdfast.Open(ctx, url, &holdfast.Options{Deadlocks: holdfast.BreakDeadlocks})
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

// A deadlock is found only if the inner call's context carries the outer lease.
func ExampleClient_Deadlocks() {
	ctx := context.Background()
	locks, err := holdfast.Open(ctx, "memory:", nil)
	if err != nil {
		log.Fatal(err)
	}
	defer locks.Close(ctx)

	outer, err := locks.Mutex("account:1", nil).Lock(ctx)
	if err != nil {
		log.Fatal(err)
	}
	defer outer.Unlock()
	inner, err := locks.Mutex("account:2", nil).Lock(outer.Bind(ctx)) // ctx alone would hide a cycle
	if err != nil {
		log.Fatal(err)
	}
	defer inner.Unlock()

	deadlocks, err := locks.Deadlocks(ctx)
	fmt.Println(deadlocks, err)
	// Output: [] <nil>
}

func ExampleClient_TryDo() {
	ctx := context.Background()
	locks, err := memstore.New(memstore.NewServer(), nil)
	if err != nil {
		log.Fatal(err)
	}
	defer locks.Close(ctx)

	err = locks.TryDo(ctx, "report", func(context.Context, *holdfast.Lease) error {
		fmt.Println("the first call runs")
		return locks.TryDo(ctx, "report", func(context.Context, *holdfast.Lease) error {
			fmt.Println("the second call runs")
			return nil
		})
	})
	fmt.Println("held:", errors.Is(err, holdfast.ErrHeld))
	// Output:
	// the first call runs
	// held: true
}

func lead(ctx context.Context, locks *holdfast.Client, serve func(context.Context) error) (err error) {
	defer func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 5*time.Second)
		defer cancel()
		err = errors.Join(err, locks.Close(ctx))
	}()
	lease, err := locks.Election("api", nil).Campaign(ctx, "10.0.0.7:8080")
	if err != nil {
		return err
	}
	err = serve(lease.Bind(ctx))
	return errors.Join(err, lease.Unlock())
}

// A program that is told to stop unlocks its leases, and then closes the client with a context
// that is not canceled.
func ExampleClient_Close() {
	server := memstore.NewServer()
	for _, name := range []string{"first", "second"} {
		locks, err := memstore.New(server, nil)
		if err != nil {
			log.Fatal(err)
		}
		ctx, stop := context.WithTimeout(context.Background(), 20*time.Second)
		fmt.Println(lead(ctx, locks, func(context.Context) error {
			fmt.Println(name, "leads")
			stop() // as a signal does with signal.NotifyContext
			return nil
		}))
	}
	// Output:
	// first leads
	// <nil>
	// second leads
	// <nil>
}
