//go:build soak && unix

package network

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/etcdtest"
	"github.com/holdfast-go/holdfast/internal/testutil/mysqltest"
	"github.com/holdfast-go/holdfast/internal/testutil/pgtest"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/internal/testutil/zktest"
	_ "github.com/holdfast-go/holdfast/store/etcdstore"
	_ "github.com/holdfast-go/holdfast/store/mysqlstore"
	_ "github.com/holdfast-go/holdfast/store/postgresstore"
	_ "github.com/holdfast-go/holdfast/store/redisstore"
	_ "github.com/holdfast-go/holdfast/store/zkstore"
)

// A deployment is a store that clients reach directly or through links.
type deployment struct {
	direct, linked string // URLs
	links          []*servertest.Link
}

func deploy(t *testing.T, url string, addrs ...string) *deployment {
	d := &deployment{direct: url, linked: url}
	var pairs []string
	for _, addr := range addrs {
		link := servertest.NewLink(t, addr)
		d.links, pairs = append(d.links, link), append(pairs, addr, link.Addr())
	}
	d.linked = strings.NewReplacer(pairs...).Replace(url)
	return d
}

func (d *deployment) eachLink(f func(*servertest.Link)) {
	for _, link := range d.links {
		f(link)
	}
}

func eachStore(t *testing.T, f func(*testing.T, *deployment)) {
	t.Run("redis", func(t *testing.T) {
		s := redistest.Start(t, redistest.Spec{})
		f(t, deploy(t, s.URL(), s.Addr()))
	})
	t.Run("redlock", func(t *testing.T) {
		var addrs []string
		for range 3 {
			addrs = append(addrs, redistest.Start(t, redistest.Spec{}).Addr())
		}
		d := deploy(t, "redlock://"+strings.Join(addrs, ","), addrs...)
		servertest.Check(t, open(t, d.direct, &holdfast.Options{NoPing: true}).Init(t.Context(), &holdfast.InitOptions{NewQuorum: true}))
		f(t, d)
	})
	t.Run("postgres", func(t *testing.T) {
		s := pgtest.Start(t, pgtest.Options{})
		f(t, deploy(t, s.URL(t), s.Addr()))
	})
	t.Run("mysql", func(t *testing.T) {
		s := mysqltest.Start(t, mysqltest.Options{})
		f(t, deploy(t, s.URL(t), s.Addr()))
	})
	t.Run("zookeeper", func(t *testing.T) {
		s := zktest.Start(t, zktest.Options{})
		f(t, deploy(t, s.URL(t), s.Addr()))
	})
	t.Run("etcd", func(t *testing.T) {
		s := etcdtest.Start(t, etcdtest.Options{})
		f(t, deploy(t, s.URL(t), s.Addr()))
	})
}

func open(t *testing.T, url string, o *holdfast.Options) *holdfast.Client {
	t.Helper()
	c, err := holdfast.Open(t.Context(), url, o)
	servertest.Check(t, err)
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), 100*time.Millisecond)
		defer cancel()
		c.Close(ctx)
	})
	return c
}
