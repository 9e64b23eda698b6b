// Sharder is a worker of the shard group "group" until its standard input ends. It is built
// against the latest release and the current code.
//
//	sharder DIRECTORY ID SHARDS TTL
//
// While it has shard i, the file DIRECTORY/i is a link to ID. It fails if that file exists.
package main

import (
	"context"
	"errors"
	"io"
	"log"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/shard"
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
	ctx, cancel := context.WithCancel(context.Background())
	go func() {
		defer cancel()
		_, _ = io.Copy(io.Discard, os.Stdin) // an error ends the input too
	}()
	if err := run(ctx); !errors.Is(err, context.Canceled) {
		log.Fatal(err)
	}
}

func run(ctx context.Context) error {
	shards, err := strconv.Atoi(os.Args[3])
	if err != nil {
		return err
	}
	ttl, err := time.ParseDuration(os.Args[4])
	if err != nil {
		return err
	}
	locks, err := holdfast.Open(ctx, os.Getenv("HOLDFAST_STORE"), nil)
	if err != nil {
		return err
	}
	defer locks.Close(context.Background())
	return shard.New(locks, "group", shards, &shard.Options{TTL: ttl, Interval: 200 * time.Millisecond}).Run(ctx, work)
}

func work(ctx context.Context, i int, _ *holdfast.Lease) error {
	link := filepath.Join(os.Args[1], strconv.Itoa(i))
	if err := os.Symlink(os.Args[2], link); err != nil {
		log.Fatal(err)
	}
	<-ctx.Done()
	return os.Remove(link)
}
