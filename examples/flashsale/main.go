// Flashsale shows what a lock prevents, and what only a fencing token prevents. Several
// processes sell 100 items four times: without a lock, with a lock, and with a holder
// that pauses past its lease, unfenced and fenced.
//
//	go run ./examples/flashsale [-store URL]
//
// The stock is in a temporary SQLite database. The lock is in the store at URL, or by
// default in a temporary SQLite store. Start reading at seller.go.
package main

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"net/url"
	"os"
	"os/signal"
	"path/filepath"

	"github.com/redis/go-redis/v9/logging"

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

const (
	items   = 100
	sellers = 4
)

// A sale is one way to sell the items.
type sale struct {
	Title  string
	Locked bool
	Fenced bool
	// Paused is the number of sellers that stop between their first read and write
	// until the others have finished. It makes a race happen on every run.
	Paused int
}

var sales = []sale{
	{Title: "no lock", Paused: sellers}, // all read the stock before any of them writes
	{Title: "lock", Locked: true},
	{Title: "lock, paused holder", Locked: true, Paused: 1},
	{Title: "lock, paused holder, fence", Locked: true, Paused: 1, Fenced: true},
}

func main() {
	log.SetFlags(0)
	log.SetPrefix("flashsale: ")
	logging.Disable() // go-redis would log each Sentinel lookup
	if config := os.Getenv(sellerVariable); config != "" {
		if err := runSeller(config); err != nil {
			log.Fatal(err)
		}
		return
	}

	store := flag.String("store", "", "the lock store's `URL` (default: a temporary SQLite store)")
	flag.Parse()
	if flag.NArg() > 0 {
		log.Fatal("unexpected argument; use -store URL")
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	if err := run(ctx, os.Stdout, *store); err != nil {
		log.Fatal(cmp.Or(context.Cause(ctx), err))
	}
}

// run runs all sales and prints their results.
func run(ctx context.Context, out io.Writer, store string) error {
	dir, err := os.MkdirTemp("", "flashsale")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	store = cmp.Or(store, "sqlite:"+(&url.URL{Path: filepath.Join(dir, "locks")}).EscapedPath())
	locks, err := holdfast.Open(ctx, store, nil)
	if err != nil {
		return err
	}
	defer locks.Close(ctx)

	const row = "%-26v  %4v  %8v  %15v\n"
	fmt.Fprintf(out, "%d processes sell %d items. The lock is in %s.\n\n", sellers, items, locks.Store())
	fmt.Fprintf(out, row, "", "sold", "oversold", "rejected writes")
	for _, s := range sales {
		id := rand.Text() // keeps concurrent runs apart
		sold, rejected, err := runSale(ctx, seller{Sale: s, Store: store, Lock: "flashsale:" + id, Shop: filepath.Join(dir, id)})
		if err != nil {
			return fmt.Errorf("%s: %w", s.Title, err)
		}
		fmt.Fprintf(out, row, s.Title, sold, sold-items, rejected)
	}
	return nil
}

// runSale stocks a shop, runs copies of s until it is empty, and counts the orders.
func runSale(ctx context.Context, s seller) (sold, rejected int, err error) {
	shop, err := openShop(ctx, s.Shop, s.Sale.Fenced)
	if err != nil {
		return 0, 0, err
	}
	defer shop.db.Close()
	if err := shop.create(ctx, items); err != nil {
		return 0, 0, err
	}

	var all []*process
	for i := range sellers {
		s.Pause = i < s.Sale.Paused
		p, err := start(ctx, s)
		if err != nil {
			return 0, 0, err
		}
		defer p.kill()
		all = append(all, p)
	}
	paused, others := all[:s.Sale.Paused], all[s.Sale.Paused:]
	if err := errors.Join(finish(others), finish(paused)); err != nil {
		return 0, 0, err
	}
	return shop.count(ctx)
}
