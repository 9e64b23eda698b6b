// This program embeds an etcd server in the current directory, writes a key and prints its value.
package main

import (
	"context"
	"fmt"
	"log"
	"net/url"

	"go.etcd.io/etcd/server/v3/embed"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3client"
)

func main() {
	config := embed.NewConfig()
	config.Dir, config.LogLevel = "data", "error"
	anyPort := []url.URL{{Scheme: "http", Host: "127.0.0.1:0"}}
	config.ListenClientUrls, config.AdvertiseClientUrls = anyPort, anyPort
	config.ListenPeerUrls, config.AdvertisePeerUrls = anyPort, anyPort
	config.InitialCluster = config.InitialClusterFromName(config.Name)
	server, err := embed.StartEtcd(config)
	if err != nil {
		log.Fatal(err)
	}
	defer server.Close()
	<-server.Server.ReadyNotify()

	cli := v3client.New(server.Server)
	if _, err := cli.Put(context.Background(), "key", "stored"); err != nil {
		log.Fatal(err)
	}
	reply, err := cli.Get(context.Background(), "key")
	if err != nil {
		log.Fatal(err)
	}
	fmt.Printf("%s", reply.Kvs[0].Value)
}
