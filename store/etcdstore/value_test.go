package etcdstore

import (
	"errors"
	"fmt"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/store/etcdstore/etcdtest"
)

func put(name string, ifAtMost, version int64) driver.Put {
	return driver.Put{Name: name, IfAtMost: ifAtMost, Version: version, Data: []byte("some data"), TTL: longTTL}
}

func (f *fixture) value(name string) *mvccpb.KeyValue {
	f.t.Helper()
	v, _, err := f.other.readValue(f.t.Context(), name)
	check(f.t, err)
	return v.kv
}

// shiftStamp rewrites a value as if the clock of its writer had been ahead by d.
func (f *fixture) shiftStamp(name string, d time.Duration) {
	f.t.Helper()
	v, _, err := f.other.readValue(f.t.Context(), name)
	check(f.t, err)
	term, written, ok := v.parseStamp()
	wantEqual(f.t, "has a stamp", ok, true)
	must(f.raw.Txn(f.t.Context()).Then(
		clientv3.OpPut(string(v.kv.Key), string(v.kv.Value), clientv3.WithIgnoreLease()),
		clientv3.OpPut(string(v.kv.Key)+" written", fmt.Sprint(term, written.Add(d).UnixMilli()), clientv3.WithIgnoreLease()),
	).Commit())(f.t)
}

func (f *fixture) leases() int { return len(must(f.raw.Leases(f.t.Context()))(f.t).Leases) }

func TestStoredValue(t *testing.T) {
	f, ctx := newFixture(t), t.Context()
	must(f.s.Put(ctx, put("a/holdfast", 0, 7)))(t)
	kv := f.value("a/holdfast")
	wantEqual(t, "key", string(kv.Key), f.s.prefix+"holdfast:value:a%2Fholdfast")
	wantEqual(t, "value", string(kv.Value), "7 some data")
	wantEqual(t, "TTL", must(f.raw.TimeToLive(ctx, clientv3.LeaseID(kv.Lease)))(t).GrantedTTL, seconds(longTTL))
	acquire(t, f.s, request("holdfast:value:a"))

	must(f.raw.Put(ctx, f.s.prefix+"holdfast:value:b", "other data"))(t)
	wantError(t, errorOf(f.s.Get(ctx, "b")), driver.ErrCorrupt, "holdfast:value:b")
	wantError(t, errorOf(f.s.Put(ctx, put("b", 1, 1))), driver.ErrCorrupt, "")
	wantEqual(t, "listed", len(must(f.s.Values(ctx))(t)), 1)
}

func TestRewritesLeaveOneLease(t *testing.T) {
	t.Parallel()
	f, ctx := fixtureOn(t, etcdtest.Start(t, etcdtest.Options{})), t.Context()
	for _, s := range []*Store{f.s, f.other, f.s} {
		must(s.Put(ctx, put("a", 1, 1)))(t)
	}
	wantEqual(t, "leases after rewrites", f.leases(), 1)

	f.inject("Txn", func(send func() error) error { return errors.Join(errorOf(f.other.Put(ctx, put("a", 1, 3))), send()) })
	wantEqual(t, "version after a lost race", must(f.s.Put(ctx, put("a", 1, 2)))(t).Version, 3)
	wantEqual(t, "leases after a lost race", f.leases(), 1)

	f.inject("Txn", func(send func() error) error { return errors.Join(send(), send()) })
	wantEqual(t, "version after a repeated write", must(f.s.Put(ctx, put("a", 3, 4)))(t).Version, 4)
	wantEqual(t, "leases after a repeated write", f.leases(), 1)

	forever := put("a", 4, 5)
	forever.TTL = 0
	must(f.s.Put(ctx, forever))(t)
	wantEqual(t, "leases without a TTL", f.leases(), 0)

	h := must(f.s.Transfer(ctx, transfer(acquire(t, f.s, request("a")), true)))(t).Hold
	check(t, renew(ctx, f.other, h))
	check(t, renew(ctx, f.s, h))
	wantEqual(t, "leases of a detached hold", f.leases(), 1)
}

func TestUnansweredPut(t *testing.T) {
	f, ctx := newFixture(t), t.Context()
	f.loseReply("Txn")
	wantError(t, errorOf(f.s.Put(ctx, put("a", 1, 1))), driver.ErrUnknown, "")
	wantEqual(t, "version after a lost reply", must(f.s.Get(ctx, "a"))(t).Version, 1)

	deliver := f.delay("Txn")
	wantError(t, errorOf(f.s.Put(ctx, put("a", 1, 1))), driver.ErrUnknown, "")
	must(f.s.Put(ctx, put("a", 1, 1)))(t)
	confirmed := f.value("a").ModRevision
	deliver()
	wantEqual(t, "revision after a late write", f.value("a").ModRevision, confirmed)
}

func TestAgeIsRoundedDown(t *testing.T) {
	f := newFixture(t)
	f.inject("Txn", func(send func() error) error {
		wantEqual(t, "keep-alives before the write", f.count("LeaseKeepAlive"), 0)
		return send()
	})
	must(f.s.Put(t.Context(), put("a", 0, 1)))(t)
	wantEqual(t, "keep-alives after the write", f.count("LeaseKeepAlive"), 1)
	f.shiftStamp("a", time.Hour) // so that only the lease counts
	for _, c := range []struct {
		granted, left int64
		want          time.Duration
	}{
		{600, 599, 0},
		{600, 590, 9 * time.Second},
		{600, 601, 0},           // under a new leader
		{600, 9_223_372_036, 0}, // during an election
		{0, -1, 0},              // revoked
	} {
		f.onUnary = func(reply any) {
			if r, ok := reply.(*pb.LeaseTimeToLiveResponse); ok {
				r.GrantedTTL, r.TTL = c.granted, c.left
			}
		}
		wantEqual(t, "age", must(f.s.Get(t.Context(), "a"))(t).Age, c.want)
	}
}

func TestAgeFollowsTheWallClockAfterARestart(t *testing.T) {
	t.Parallel()
	server := etcdtest.Start(t, etcdtest.Options{})
	f, ctx := fixtureOn(t, server), t.Context()
	for _, name := range []string{"a", "a written", "rewritten"} {
		must(f.s.Put(ctx, put(name, 0, 1)))(t)
	}
	f.shiftStamp("a", -24*time.Hour)
	f.shiftStamp("rewritten", -24*time.Hour)
	must(f.raw.Put(ctx, string(f.s.valueKey("rewritten")), "2 by v0.2.0", clientv3.WithIgnoreLease()))(t)
	wantAge := func(what string, v driver.Value, want time.Duration) {
		t.Helper()
		wantEqual(t, what, v.Age.Round(time.Hour), want)
	}
	wantAge("age under the same leader", must(f.s.Get(ctx, "a"))(t), 0)

	server.Kill()
	server.Restart()
	testutil.Eventually(t, "the client has reconnected", func() bool { return errorOf(f.s.Get(ctx, "a")) == nil })
	// For a moment, a new leader reports more than the granted TTL.
	f.onUnary = func(reply any) {
		if r, ok := reply.(*pb.LeaseTimeToLiveResponse); ok {
			r.TTL = r.GrantedTTL - 1
		}
	}
	wantAge("age", must(f.s.Get(ctx, "a"))(t), 24*time.Hour)
	wantAge("age for a refused write", must(f.s.Put(ctx, put("a", 0, 1)))(t), 24*time.Hour)
	values := must(f.s.Values(ctx))(t)
	wantEqual(t, "listed values", len(values), 3)
	wantAge("listed age", values[0], 24*time.Hour)
	wantAge("age of a similar name", values[1], 0)
	wantAge("age with the stamp of an earlier write", values[2], 0)
}

func TestWaitValueAfterFailedRead(t *testing.T) {
	f, ctx := newFixture(t), t.Context()
	_, events := f.countWatches()
	f.inject("Range", func(func() error) error { return errReset })
	done := background(func() error { return f.s.WaitValue(ctx, "a", 1) })
	testutil.Eventually(t, "the read has failed", func() bool { return f.count("Range") == 1 })
	must(f.other.Put(ctx, put("a", 0, 2)))(t)
	check(t, testutil.Receive(t, "WaitValue", done))
	wantEqual(t, "events before it returned", events.Load(), 1)
}
