package postgresstore

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil/pgtest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

func TestConnectTimeoutAppliesToEachHost(t *testing.T) {
	t.Parallel()
	addr, first, second := pgtest.Shared(t).Addr(), servertest.Silent(t, "127.0.0.1:0"), servertest.Silent(t, "127.0.0.1:0")
	url := shared(t).url() + "&connect_timeout=2"
	config, table, err := parseURL(strings.Replace(url, addr, first+","+second+","+addr, 1))
	check(t, err)
	db, err := openPool(config.Config)
	check(t, err)
	s := place{TB: t}.adopt(newStore(db, table, 3*time.Second, true), nil)
	check(t, s.Ping(t.Context()))

	db.CloseIdle(0)
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second) // less than the silent hosts take
	defer cancel()
	_, err = s.Inspect(ctx, "")
	check(t, err)
}

func TestSilentHostNamesTheLimit(t *testing.T) {
	t.Parallel()
	url := "postgres://app@" + servertest.Silent(t, "127.0.0.1:0") + "/app?connect_timeout=1"
	_, err := holdfast.Open(t.Context(), url, &holdfast.Options{Timeout: 100 * time.Millisecond})
	wantError(t, err, holdfast.ErrUnavailable, "within 1s, the limit for connecting to each address (connect_timeout")
}

func TestProxyWithoutServerIsNamed(t *testing.T) {
	link := servertest.NewLink(t, servertest.Addr(t))
	wantError(t, shared(t).via(link.Addr()).open().Ping(t.Context()), driver.ErrUnavailable, "proxy")
}
