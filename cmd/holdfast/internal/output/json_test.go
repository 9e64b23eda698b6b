package output

import (
	"context"
	"encoding/json"
	"errors"
	"net/http/httptest"
	"os"
	"reflect"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/console"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/output/lockjson"
	"github.com/holdfast-go/holdfast/schedule"
	"github.com/holdfast-go/holdfast/store/memstore"
)

// holdEveryKind returns a client of a store that has a lock of each kind and a deadlock.
func holdEveryKind(t *testing.T) *holdfast.Client {
	ctx, server := t.Context(), memstore.NewServer()
	check := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	var leases []*holdfast.Lease // a lease that nothing refers to is not renewed
	keep := func(l *holdfast.Lease, err error) *holdfast.Lease {
		t.Helper()
		check(l, err)
		leases = append(leases, l)
		return l
	}
	client := func(label string) *holdfast.Client {
		c, err := holdfast.New(server.Store(), &holdfast.Options{Label: label})
		check(c, err)
		t.Cleanup(func() { _, _ = leases, c.Close(context.Background()) })
		return c
	}
	c, left, right := client("batch"), client("left"), client("right")
	keep(c.Election("scheduler", nil).Campaign(ctx, "app-2:8080"))
	check(nil, keep(c.Mutex("digest", &holdfast.MutexOptions{AtLeast: time.Hour}).Lock(ctx)).Unlock())
	check(keep(c.Mutex("deploy", &holdfast.MutexOptions{TTL: time.Hour}).Lock(ctx)).Detach(ctx))
	keep(c.RWMutex("prices", nil).RLock(ctx))
	keep(c.Semaphore("encoders", 5, nil).Acquire(ctx, 2))
	check(c.Latch("migrations", nil).Set(ctx, 3))
	check(c.Once("report", time.Hour, nil).Do(ctx, func(context.Context, *holdfast.Lease) error {
		time.Sleep(5 * time.Second)
		return nil
	}))
	check(c.OnceAt("sync", schedule.MustParse("CRON_TZ=UTC */10 * * * * *").Tick(time.Now()), nil).Do(ctx,
		func(context.Context, *holdfast.Lease) error { return nil }))
	a, b := keep(left.Mutex("left", nil).Lock(ctx)), keep(right.Mutex("right", nil).Lock(ctx))
	go left.Mutex("right", nil).Lock(a.Bind(ctx))
	time.Sleep(time.Second)
	go right.Mutex("left", nil).Lock(b.Bind(ctx))
	synctest.Sleep(20 * time.Second)
	return c
}

// The field names are a compatibility promise, and the console has the same objects.
func TestListJSON(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := holdEveryKind(t)
		holders, err1 := c.Holders(t.Context())
		records, err2 := admin.Of(c).Records(t.Context())
		cycles, err3 := c.Deadlocks(t.Context())
		entries := NewEntries(holders, records)
		for i := range entries {
			entries[i].Deadlocks = lockjson.NewDeadlocks(cycles)
		}
		text, err4 := json.Marshal(ListJSON(entries))
		var fromLs []any
		if err := errors.Join(err1, err2, err3, err4, json.Unmarshal(text, &fromLs)); err != nil {
			t.Fatal(err)
		}

		varying := regexp.MustCompile(`"(host|pid|program|owner|fingerprint|token|until|left)":[^,}]+`)
		got := strings.ReplaceAll(varying.ReplaceAllString(string(text), `"$1":_`), `,{"name"`, ",\n"+`{"name"`) + "\n"
		if want, err := os.ReadFile("testdata/ls.golden"); err != nil || got != string(want) {
			t.Errorf("ls differs from testdata/ls.golden (%v):\n%s", err, got)
		}

		if fromConsole := listInConsole(t, c); !reflect.DeepEqual(fromConsole, fromLs) {
			t.Errorf("the console has\n%v\nand ls has\n%v", fromConsole, fromLs)
		}
	})
}

func listInConsole(t *testing.T, c *holdfast.Client) []any {
	const token = "0123456789abcdef-secret"
	server, err := console.New(c, &console.Options{Token: token})
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	request, reply := httptest.NewRequestWithContext(t.Context(), "GET", "/api/v1/locks", nil), httptest.NewRecorder()
	request.Header.Set("Authorization", "Bearer "+token)
	server.ServeHTTP(reply, request)
	var body struct{ Locks []any }
	if err := json.Unmarshal(reply.Body.Bytes(), &body); err != nil {
		t.Fatal(err)
	}
	return body.Locks
}
