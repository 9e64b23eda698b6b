// This program connects to the etcd server in its argument as go-zero does.
package main

import (
	"fmt"
	"log"
	"os"

	clientv3 "go.etcd.io/etcd/client/v3"
)

func main() {
	if _, err := clientv3.New(clientv3.Config{Endpoints: os.Args[1:], RejectOldCluster: true}); err != nil {
		log.Fatal(err)
	}
	fmt.Print("connected")
}
