package etcdstore_test

import (
	"context"
	"fmt"
	"log"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/store/etcdstore"
)

// This example takes the same lock as concurrency.NewMutex(session, "/locks/report").
func ExampleNew() {
	ctx := context.Background()
	cli, err := clientv3.New(clientv3.Config{Endpoints: []string{"etcd.example:2379"}})
	if err != nil {
		log.Fatal(err)
	}
	defer cli.Close()
	locks, err := etcdstore.New(cli, &etcdstore.Options{Prefix: "/locks/"})
	if err != nil {
		log.Fatal(err)
	}
	defer locks.Close(ctx)
	err = locks.Do(ctx, "report", func(ctx context.Context, lease *holdfast.Lease) error {
		fmt.Println("token", lease.Token())
		return ctx.Err() // ctx ends if the lock is lost
	})
	if err != nil {
		log.Print(err)
	}
}
