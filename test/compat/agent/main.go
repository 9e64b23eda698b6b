// Agent holds a mutex for another process until its standard input ends. Each release has its
// own copy. The command's agent allows no TTL that would outlast a fixture.
//
//	agent private|shared NAME
//
// It prints the token. It also records a second call, which waits for the first.
package main

import (
	"context"
	"fmt"
	"io"
	"log"
	"os"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/deadlock"
	_ "github.com/holdfast-go/holdfast/store/etcdstore"
	_ "github.com/holdfast-go/holdfast/store/k8sstore"
	_ "github.com/holdfast-go/holdfast/store/mongostore"
	_ "github.com/holdfast-go/holdfast/store/mysqlstore"
	_ "github.com/holdfast-go/holdfast/store/postgresstore"
	_ "github.com/holdfast-go/holdfast/store/redisstore"
	_ "github.com/holdfast-go/holdfast/store/s3store"
	_ "github.com/holdfast-go/holdfast/store/sqlitestore"
	_ "github.com/holdfast-go/holdfast/store/zkstore"
)

func main() {
	if err := run(context.Background(), os.Args[1], os.Args[2]); err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context, mode, name string) error {
	var held atomic.Pointer[holdfast.Lease]
	agent, since := deadlock.Agent{Program: "caller", PID: 4242}, time.Now().UnixMilli()
	agent.Calls = func() []deadlock.Call {
		call := deadlock.Call{PID: 4242, Program: "caller", Name: name, Kind: "mutex", Since: since}
		holder := call
		holder.Hold = held.Load().Fingerprint()
		return []deadlock.Call{holder, call}
	}
	if mode == "shared" {
		agent = deadlock.Agent{Calls: func() []deadlock.Call {
			return []deadlock.Call{
				{Host: "caller-host", PID: 4242, Program: "caller", Label: "billing", Name: name, Kind: "mutex", Since: since, Hold: held.Load().Fingerprint()},
				{PID: 4243, Program: "waiter", Label: "export", Name: name, Kind: "mutex", Since: since},
			}
		}}
	}
	locks, err := holdfast.Open(ctx, os.Getenv("HOLDFAST_STORE"), admin.AsAgent(holdfast.Options{}, agent))
	if err != nil {
		return err
	}
	defer locks.Close(ctx)
	lease, err := locks.Mutex(name, &holdfast.MutexOptions{TTL: 10 * 365 * 24 * time.Hour}).Lock(ctx)
	if err != nil {
		return err
	}
	held.Store(lease)
	fmt.Printf(`{"event":"acquired","token":%d}`+"\n", lease.Token())
	_, _ = io.Copy(io.Discard, os.Stdin) // an error ends the input too
	return lease.Unlock()
}
