package integration

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/internal/storetest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// A foreignValue is a value at a lock's key that is not a lock.
type foreignValue struct {
	name        string
	description string            // how the error describes the value
	fields      []string          // hash fields that could be mistaken for an owner ID
	command     string            // creates the value; KEY stands for the key
	ttl         bool              // the key expires in an hour
	only        redisstore.Layout // the layout in which it is not a lock; "" means both
}

var foreignValues = []foreignValue{
	{name: "string", description: "a string", command: "SET KEY hello", only: redisstore.HashLayout},
	{name: "bloom filter", description: "a string", command: "SETBIT KEY 7919 1", ttl: true, only: redisstore.HashLayout},
	{name: "list", description: "a list", command: "RPUSH KEY a b"},
	{name: "set", description: "a set", command: "SADD KEY a b", ttl: true},
	{name: "sorted set", description: "a zset", command: "ZADD KEY 1 a"},
	{name: "stream", description: "a stream", command: "XADD KEY * a b", ttl: true},
	{name: "hash", description: "a hash", command: "HSET KEY " + redissonOwner + " 1", ttl: true, only: redisstore.StringLayout},
	{
		name: "another field", description: "a hash that is not a lock", command: "HSET KEY email x@example.com", ttl: true,
		fields: []string{"email"}, only: redisstore.HashLayout,
	},
	{
		name: "nearly an owner", description: "a hash that is not a lock", command: "HSET KEY " + redissonOwner + "x 1", ttl: true,
		fields: []string{redissonOwner + "x"}, only: redisstore.HashLayout,
	},
	{
		name: "owner without a TTL", description: "an owner without a TTL", command: "HSET KEY " + holdfastOwner + " 1",
		fields: []string{holdfastOwner}, only: redisstore.HashLayout,
	},
	{
		name: "minimum hold without a TTL", description: "an owner without a TTL", command: "HSET KEY rest:" + holdfastOwner + " 1",
		fields: []string{holdfastOwner}, only: redisstore.HashLayout,
	},
	{
		name: "two fields", description: "a hash of 2 fields", command: "HSET KEY " + holdfastOwner + " 1 " + redissonOwner + " 1", ttl: true,
		fields: []string{holdfastOwner, redissonOwner}, only: redisstore.HashLayout,
	},
	{
		name: "unrelated mode field", description: "a hash of 2 fields", command: "HSET KEY mode read path secret", ttl: true,
		fields: []string{"mode", "path"}, only: redisstore.HashLayout,
	},
	{
		name: "read lock without a TTL", description: "a hash of 2 fields", command: "HSET KEY mode read " + redissonOwner + " 1",
		fields: []string{redissonOwner}, only: redisstore.HashLayout,
	},
}

// TestForeignKeys checks that every call rejects a key that is not a lock, without
// waiting and without modifying it.
func TestForeignKeys(t *testing.T) {
	onServerAndCluster(t, func(e *testEnv) {
		c, store := e.open(), e.newStore()
		for _, v := range foreignValues {
			if v.only == "" || v.only == e.layout {
				e.Run(v.name, func(t *testing.T) {
					e := e.withT(t)
					e.putForeign(v)
					e.checkUnchanged(v.name, func() { e.checkRejected(v, c, store) })
				})
			}
		}
	})
}

// putForeign stores a value at the key of the lock with the same name.
func (e *testEnv) putForeign(v foreignValue) {
	e.Helper()
	e.Do(commandArgs(v.command, e.key(v.name))...)
	if v.ttl {
		e.Do("EXPIRE", e.key(v.name), 3600)
	}
}

// checkRejected checks that each call on a foreign value fails with ErrKind and the
// right remedy.
func (e *testEnv) checkRejected(v foreignValue, c *holdfast.Client, store *redisstore.Store) {
	e.Helper()
	ctx, cancel := context.WithTimeout(e.Context(), waitTimeout)
	defer cancel()
	holder := holdfast.Holder{Name: v.name, Owner: holdfastOwner[:8], Fingerprint: "0123456789abcdef"}
	calls := map[string]func() error{
		"Lock":      func() error { _, err := c.Mutex(v.name, nil).Lock(ctx); return err },
		"TryLock":   func() error { _, err := c.Mutex(v.name, nil).TryLock(ctx); return err },
		"Holder":    func() error { _, err := c.Holder(ctx, v.name); return err },
		"HoldersOf": func() error { _, err := c.HoldersOf(ctx, v.name); return err },
		"Revoke":    func() error { return c.Revoke(ctx, holder, nil) },
	}
	for _, owner := range append(v.fields, holdfastOwner) {
		calls["Break "+owner] = func() error { return store.Break(ctx, v.name, owner, 0, false) }
		calls["Break now "+owner] = func() error { return store.Break(ctx, v.name, owner, 0, true) }
	}
	for call, f := range calls {
		err := f()
		if !errors.Is(err, holdfast.ErrKind) || errors.Is(err, holdfast.ErrHeld) {
			e.Errorf("%s: %v, want ErrKind", call, err)
			continue
		}
		setLayout := "set layout=%s"
		if strings.HasPrefix(call, "Break") { // store comes from NewStore, not from a URL
			setLayout = "set Options.Layout=%q"
		}
		parts := []string{e.key(v.name), "holds " + v.description, "choose another name"}
		switch v.description {
		case "an owner without a TTL":
			parts = append(parts, "delete the key if the lock is not in use")
		case "a string":
			parts = append(parts, fmt.Sprintf(setLayout, "string"))
		case "a hash":
			parts = append(parts, fmt.Sprintf(setLayout, "hash"))
		default: // not a lock in either layout
			if strings.Contains(strings.ToLower(err.Error()), "layout=") {
				e.Errorf("%s: the error suggests a layout that would not help: %v", call, err)
			}
		}
		for _, part := range parts {
			if !strings.Contains(err.Error(), part) {
				e.Errorf("%s: the error does not contain %q: %v", call, part, err)
			}
		}
	}
	if _, err := c.Holders(ctx); err != nil {
		e.Errorf("Holders: %v", err)
	}
}

// TestForeignOwners checks that the string layout treats any string as an owner ID.
func TestForeignOwners(t *testing.T) {
	t.Parallel()
	e := newEnv(t, redistest.Shared(t), redisstore.StringLayout)
	c, store := e.open(), e.newStore()
	for name, owner := range map[string]string{
		"empty":  "",
		"binary": "\x00\xff\x80 rest:\r\n",
		"rest":   "rest:somebody",
		"java":   redissonOwner,
		"ours":   holdfastOwner,
		"huge":   strings.Repeat("\x00\xfe", 1<<19),
		"huge 2": strings.Repeat("\x00\xfe", 1<<19) + "2", // shares its prefix with "huge"
	} {
		e.putLock(name, owner, 0)
		e.checkUnchanged(name, func() {
			var held *holdfast.HeldError
			_, err := c.Mutex(name, nil).TryLock(e.Context())
			if !errors.As(err, &held) || held.Owner == "" || held.Resting || !held.Until.IsZero() {
				t.Errorf("TryLock of %s: %v (%+v)", name, err, held)
			}
			h := e.inspect(store, name)
			if h.Kind != driver.Mutex || h.Left != -1 || h.Resting || h.Revoked {
				t.Errorf("%s: %.1000v", name, h)
			}
			if err := store.Break(e.Context(), name, h.Owner+"2", 0, true); !errors.Is(err, driver.ErrGone) {
				t.Errorf("Break of another owner of %s: %v, want ErrGone", name, err)
			}
		})
		e.Do("PEXPIRE", e.key(name), time.Hour.Milliseconds())
		e.checkAcquireAfterDelete(c, name)
	}
}

// checkAcquireAfterDelete checks that a waiter acquires a lock whose key is deleted
// without a notification.
func (e *testEnv) checkAcquireAfterDelete(c *holdfast.Client, name string) {
	e.Helper()
	got := make(chan error, 1)
	go func() {
		l, err := c.Mutex(name, nil).Lock(e.Context())
		got <- errors.Join(err, storetest.Unlock(l))
	}()
	testutil.Eventually(e, "the waiter has subscribed to "+name, func() bool { return e.Do("PUBSUB", "NUMSUB", e.channel(name)).([]any)[1] == int64(1) })
	select {
	case <-got:
		e.Errorf("Lock of %s returned while the lock was held", name)
	default:
	}
	e.Do("DEL", e.key(name))
	select {
	case err := <-got:
		if err != nil {
			e.Error(err)
		}
	case <-time.After(waitTimeout):
		e.Fatalf("%s was not granted", name)
	}
}
