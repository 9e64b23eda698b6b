package redisstore_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// Owner ids as Holdfast and Redisson make them.
const (
	ours = "0a8e5f3c-52d1-4b6f-9c3e-7d1f5a2b8c90:5577006791947779410"
	java = "285475da-9152-4c83-822a-67ee2f116a79:52"
)

// A thing is what may stand at a lock's key. It is no lock in one layout or in
// both.
type thing struct {
	name    string
	what    string            // as the error calls it
	fields  []string          // of which an operator may take one for the owner
	command string            // KEY stands for the key
	ttl     bool              // of an hour
	only    redisstore.Layout // "" for both
}

var things = []thing{
	{name: "string", what: "a string", command: "SET KEY hello", only: redisstore.HashLayout},
	{name: "bloom filter", what: "a string", command: "SETBIT KEY 7919 1", ttl: true, only: redisstore.HashLayout},
	{name: "list", what: "a list", command: "RPUSH KEY a b"},
	{name: "set", what: "a set", command: "SADD KEY a b", ttl: true},
	{name: "sorted set", what: "a zset", command: "ZADD KEY 1 a"},
	{name: "stream", what: "a stream", command: "XADD KEY * a b", ttl: true},
	{name: "hash", what: "a hash", command: "HSET KEY " + java + " 1", ttl: true, only: redisstore.StringLayout},
	{
		name: "another field", what: "a hash whose field is no owner", command: "HSET KEY email x@example.com", ttl: true,
		fields: []string{"email"}, only: redisstore.HashLayout,
	},
	{
		name: "nearly an owner", what: "a hash whose field is no owner", command: "HSET KEY " + java + "x 1", ttl: true,
		fields: []string{java + "x"}, only: redisstore.HashLayout,
	},
	{
		name: "owner without a TTL", what: "an owner without a TTL", command: "HSET KEY " + ours + " 1",
		fields: []string{ours}, only: redisstore.HashLayout,
	},
	{
		name: "rest without a TTL", what: "an owner without a TTL", command: "HSET KEY rest:" + ours + " 1",
		fields: []string{ours}, only: redisstore.HashLayout,
	},
	{
		name: "two fields", what: "a hash of 2 fields", command: "HSET KEY " + ours + " 1 " + java + " 1", ttl: true,
		fields: []string{ours, java}, only: redisstore.HashLayout,
	},
	{
		name: "mode of something else", what: "a hash of 2 fields", command: "HSET KEY mode read path secret", ttl: true,
		fields: []string{"mode", "path"}, only: redisstore.HashLayout,
	},
	{
		name: "read lock without a TTL", what: "a hash of 2 fields", command: "HSET KEY mode read " + java + " 1",
		fields: []string{java}, only: redisstore.HashLayout,
	},
}

// What is no lock is told from one at once, and is never touched.
func TestForeignKeys(t *testing.T) {
	everywhere(t, func(s *site) {
		c, store := s.open(), s.store()
		for _, x := range things {
			if x.only == "" || x.only == s.layout {
				s.Run(x.name, func(t *testing.T) {
					s := s.with(t)
					s.place(x)
					s.untouched(x.name, func() { s.refused(x, c, store) })
				})
			}
		}
	})
}

// place puts x at the key of the lock with its name.
func (s *site) place(x thing) {
	s.Helper()
	s.Do(list(x.command, s.key(x.name))...)
	if x.ttl {
		s.Do("EXPIRE", s.key(x.name), 3600)
	}
}

// untouched checks that f changes nothing at a lock's key.
func (s *site) untouched(name string, f func()) {
	s.Helper()
	key := s.key(name)
	before, left := s.Do("DEBUG", "DIGEST-VALUE", key).([]any)[0], s.pttl(key)
	f()
	if after := s.Do("DEBUG", "DIGEST-VALUE", key).([]any)[0]; after != before {
		s.Errorf("%s has changed: its digest is %v, was %v", key, after, before)
	}
	now := s.pttl(key)
	if left < 0 && now != left || left >= 0 && (now > left || now < left-limit.Milliseconds()) {
		s.Errorf("the TTL of %s is %d ms, was %d", key, now, left)
	}
}

// refused checks what each call says of x.
func (s *site) refused(x thing, c *holdfast.Client, store *redisstore.Store) {
	s.Helper()
	ctx, cancel := context.WithTimeout(s.Context(), limit)
	defer cancel()
	holder := holdfast.Holder{Name: x.name, Owner: ours[:8], Fingerprint: "0123456789abcdef"}
	calls := map[string]func() error{
		"Lock":      func() error { _, err := c.Mutex(x.name, nil).Lock(ctx); return err },
		"TryLock":   func() error { _, err := c.Mutex(x.name, nil).TryLock(ctx); return err },
		"Holder":    func() error { _, err := c.Holder(ctx, x.name); return err },
		"HoldersOf": func() error { _, err := c.HoldersOf(ctx, x.name); return err },
		"Revoke":    func() error { return c.Revoke(ctx, holder, nil) },
	}
	for _, owner := range append(x.fields, ours) {
		calls["Break "+owner] = func() error { return store.Break(ctx, x.name, owner, 0, false) }
		calls["Break now "+owner] = func() error { return store.Break(ctx, x.name, owner, 0, true) }
	}
	for call, f := range calls {
		err := f()
		if !errors.Is(err, holdfast.ErrKind) || errors.Is(err, holdfast.ErrHeld) {
			s.Errorf("%s: %v, want ErrKind", call, err)
			continue
		}
		parts := []string{s.key(x.name), "holds " + x.what, "choose another name or prefix"}
		switch x.what {
		case "an owner without a TTL":
			parts = append(parts, "delete it if nobody works under it")
		case "a string":
			parts = append(parts, "set layout=string")
		case "a hash":
			parts = append(parts, "set layout=hash")
		default: // is a lock in no layout
			if strings.Contains(err.Error(), "set layout=") {
				s.Errorf("%s: the other layout would not help: %v", call, err)
			}
		}
		for _, part := range parts {
			if !strings.Contains(err.Error(), part) {
				s.Errorf("%s: the error does not say %q: %v", call, part, err)
			}
		}
	}
	if _, err := c.Holders(ctx); err != nil {
		s.Errorf("Holders: %v", err)
	}
}

// Redisson's read-write lock keeps us out like a holder, and we keep our hands off
// it. Nobody tells us of its release.
func TestReadWriteLock(t *testing.T) {
	t.Parallel()
	s := newSite(t, redistest.Shared(t), redisstore.HashLayout)
	c, store := s.open(), s.store()
	for mode, field := range map[string]string{"read": java, "write": java + ":write"} {
		s.Do("HSET", s.key(mode), "mode", mode, field, "2")
		s.Do("EXPIRE", s.key(mode), 3600)
		s.untouched(mode, func() {
			var held *holdfast.HeldError
			_, err := c.Mutex(mode, nil).TryLock(s.Context())
			if !errors.As(err, &held) || held.Kind != mode || held.Owner != java[:8] || time.Until(held.Until) < time.Minute {
				t.Errorf("TryLock: %v (%+v)", err, held)
			}
			if h := s.holding(store, mode); h.Kind.String() != mode || h.Owner != field {
				t.Errorf("Inspect: %+v", h)
			}
			for _, err := range []error{
				store.Break(s.Context(), mode, field, 0, true),
				c.Revoke(s.Context(), s.holder(c, mode), &holdfast.RevokeOptions{Now: true}),
			} {
				if !errors.Is(err, holdfast.ErrKind) || !strings.Contains(err.Error(), "Redisson's read-write lock") {
					t.Errorf("taken away: %v, want ErrKind", err)
				}
			}
		})
		s.frees(c, mode)
	}
}

// In the string layout any string is an owner.
func TestForeignOwners(t *testing.T) {
	t.Parallel()
	s := newSite(t, redistest.Shared(t), redisstore.StringLayout)
	c, store := s.open(), s.store()
	for name, owner := range map[string]string{
		"empty":  "",
		"binary": "\x00\xff\x80 rest:\r\n",
		"rest":   "rest:somebody",
		"java":   java,
		"ours":   ours,
		"huge":   strings.Repeat("\x00\xfe", 1<<19),
		"huge 2": strings.Repeat("\x00\xfe", 1<<19) + "2", // the same at the start
	} {
		s.put(name, owner, 0)
		s.untouched(name, func() {
			var held *holdfast.HeldError
			_, err := c.Mutex(name, nil).TryLock(s.Context())
			if !errors.As(err, &held) || held.Owner == "" || held.Resting || !held.Until.IsZero() {
				t.Errorf("TryLock of %s: %v (%+v)", name, err, held)
			}
			h := s.holding(store, name)
			if h.Kind != driver.Mutex || h.Left != -1 || h.Resting || h.Revoked {
				t.Errorf("%s: %.1000v", name, h)
			}
			if err := store.Break(s.Context(), name, h.Owner+"2", 0, true); !errors.Is(err, driver.ErrGone) {
				t.Errorf("Break of another owner of %s: %v, want ErrGone", name, err)
			}
		})
		s.Do("PEXPIRE", s.key(name), time.Hour.Milliseconds())
		s.frees(c, name)
	}
}

// frees checks that who waits for name gets it when its key is gone, of which
// nobody tells.
func (s *site) frees(c *holdfast.Client, name string) {
	s.Helper()
	got := make(chan error, 1)
	go func() {
		l, err := c.Mutex(name, nil).Lock(s.Context())
		got <- errors.Join(err, l.Unlock())
	}()
	testutil.Eventually(s, "waiting for "+name, func() bool { return s.Do("PUBSUB", "NUMSUB", s.channel(name)).([]any)[1] == int64(1) })
	select {
	case <-got:
		s.Errorf("%s was granted while it was taken", name)
	default:
	}
	s.Do("DEL", s.key(name))
	select {
	case err := <-got:
		if err != nil {
			s.Error(err)
		}
	case <-time.After(limit):
		s.Fatalf("%s was not granted", name)
	}
}
