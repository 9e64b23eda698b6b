package etcdstore

import (
	"fmt"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/etcdstore/etcdtest"
)

func TestStoredFormat(t *testing.T) {
	f := newFixture(t)
	f.s.Attach(driver.ClientInfo{Host: "h", PID: 7, Program: "p", Label: "l"}, nil)
	h := acquire(t, f.s, request("a/b c"))
	wantBusy(t, f.other, queued(h.Name))
	wantStored := func(state string) {
		t.Helper()
		es := f.entries(h.Name)
		wantEqual(t, "holder's key", string(es[0].Key), f.s.prefix+"a/b c/holdfast")
		wantEqual(t, "waiter's key", string(es[1].Key), fmt.Sprintf("%sa/b c/%x", f.s.prefix, es[1].Lease))
		wantEqual(t, "token", h.Token, es[0].CreateRevision)
		const format = `{"holdfast":"mutex","owner":%q,%s"created":%d,"host":"h","pid":7,"program":"p","label":"l"}`
		wantEqual(t, "value", string(es[0].Value), fmt.Sprintf(format, h.Owner, state, es[0].Created))
	}
	wantStored("")
	check(t, f.other.Break(t.Context(), h.Name, h.Owner, h.Token, false))
	wantStored(`"state":"revoked",`)
	h.Rest = time.Hour
	release(t, f.s, h)
	wantStored(`"state":"resting",`)
}

func TestNestedNames(t *testing.T) {
	f := newFixture(t)
	acquire(t, f.s, request("a/b"))
	acquire(t, f.s, request("a/"))
	h := acquire(t, f.s, request("a"))
	wantEqual(t, "holder", wantBusy(t, f.other, request("a")).Owner, h.Owner)
	release(t, f.s, h)
	wantEqual(t, "keys", f.keys(), 2)
}

func TestOrdinaryKeys(t *testing.T) {
	f, ctx := newFixture(t), t.Context()
	id := must(f.raw.Grant(ctx, 600))(t).ID
	must(f.raw.Put(ctx, f.s.prefix+"config/holdfast", ""))(t)
	must(f.raw.Put(ctx, f.s.prefix+"flags/0123456789abcdef", "", clientv3.WithLease(id)))(t)
	must(f.raw.Put(ctx, fmt.Sprintf("%sservice/%x", f.s.prefix, id), `{"owner":"x"}`, clientv3.WithLease(id)))(t)
	for _, name := range []string{"config", "flags", "service"} {
		wantError(t, errorOf(f.s.Try(ctx, request(name))), driver.ErrKind, name+"/")
		wantError(t, errorOf(f.s.Try(ctx, queued(name))), driver.ErrKind, "is not a lock")
		wantError(t, errorOf(f.s.Inspect(ctx, name)), driver.ErrKind, "")
		wantError(t, f.s.Break(ctx, name, "", 0, true), driver.ErrGone, "")
	}
	wantEqual(t, "listed", len(must(f.s.Inspect(ctx, ""))(t)), 0)
	wantEqual(t, "keys", f.keys(), 3)
	wantEqual(t, "tickets written and withdrawn", f.count("LeaseRevoke"), 0)
}

func TestForeignHolder(t *testing.T) {
	f, ctx := newFixture(t), t.Context()
	session := must(concurrency.NewSession(f.raw))(t)
	defer session.Close()
	m := concurrency.NewMutex(session, f.s.prefix+"/my-lock/")
	check(t, m.Lock(ctx))
	must(f.raw.Put(ctx, f.s.prefix+"data", "", clientv3.WithLease(session.Lease())))(t)
	earlier := wantBusy(t, f.s, request("/my-lock/"))
	check(t, m.Unlock(ctx))
	check(t, m.Lock(ctx))

	h := must(f.s.Inspect(ctx, ""))(t)[0]
	wantEqual(t, "Foreign", h.Foreign, true)
	wantError(t, f.s.Break(ctx, h.Name, earlier.Owner, 0, true), driver.ErrGone, "")
	wantError(t, f.s.Break(ctx, h.Name, h.Owner, 0, false), driver.ErrRefused, "immediately")
	check(t, f.s.Break(ctx, h.Name, h.Owner, 0, true))
	wantEqual(t, "the session's other keys", f.keys(), 1)
	acquire(t, f.s, request(h.Name))
	wantError(t, m.TryLock(ctx), concurrency.ErrLocked, "")
}

func fill(t *testing.T, raw *clientv3.Client, keys int, value string) {
	for i := range keys / 100 {
		var puts []clientv3.Op
		for j := range 100 {
			puts = append(puts, clientv3.OpPut(fmt.Sprintf("data/%d/%d", i, j), value))
		}
		must(raw.Txn(t.Context()).Then(puts...).Commit())(t)
	}
}

func TestListAmongOtherData(t *testing.T) {
	t.Parallel()
	server := etcdtest.Start(t, etcdtest.Options{})
	fill(t, server.Client(t), pageSize, "")
	s := openStore(t, "etcd://"+server.Addr())
	acquire(t, s, request("/a"))
	acquire(t, s, request("z"))
	wantBusy(t, s, queued("z"))
	var got string
	for _, h := range must(s.List(t.Context(), longTTL))(t).Holdings {
		got += fmt.Sprint(h.Name, h.Waiters, " ")
	}
	wantEqual(t, "names and waiters", got, "/a0 z1 ")
}
