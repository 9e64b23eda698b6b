package zkstore_test

import (
	"context"
	"fmt"
	"log"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/store/zkstore"
)

// This lock excludes new InterProcessMutex(curator, "/locks/orders/42") in Java.
func ExampleNew() {
	ctx := context.Background()
	locks, err := zkstore.New([]string{"zk1:2181", "zk2:2181", "zk3:2181"}, &zkstore.Options{Path: "/locks/orders"})
	if err != nil {
		log.Fatal(err)
	}
	defer locks.Close(ctx)

	err = locks.Mutex("42", nil).Do(ctx, func(ctx context.Context, lease *holdfast.Lease) error {
		fmt.Println("shipping order 42 with token", lease.Token())
		return nil
	})
	if err != nil {
		log.Print(err)
	}
}
