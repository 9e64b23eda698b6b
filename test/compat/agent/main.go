// Agent holds a mutex for another process until its standard input ends. It is built against the
// latest release, whose own agent allows no TTL that would outlast a fixture.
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
	agent, since := &holdfast.AgentOptions{Program: "caller", PID: 4242}, time.Now()
	agent.Calls = func() []holdfast.AgentCall {
		call := holdfast.AgentCall{PID: 4242, Program: "caller", Name: name, Kind: "mutex", Since: since}
		holder := call
		holder.Lease = held.Load()
		return []holdfast.AgentCall{holder, call}
	}
	if mode == "shared" {
		agent = &holdfast.AgentOptions{Calls: func() []holdfast.AgentCall {
			return []holdfast.AgentCall{
				{Host: "caller-host", PID: 4242, Program: "caller", Label: "billing", Name: name, Kind: "mutex", Since: since, Lease: held.Load()},
				{PID: 4243, Program: "waiter", Label: "export", Name: name, Kind: "mutex", Since: since},
			}
		}}
	}
	locks, err := holdfast.Open(ctx, os.Getenv("HOLDFAST_STORE"), &holdfast.Options{Agent: agent})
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
