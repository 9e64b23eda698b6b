package integration

import (
	"errors"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/internal/storetest"
)

// TestCorruptCounter checks that an invalid token counter prevents a grant, and that the
// error names the key and a remedy.
func TestCorruptCounter(t *testing.T) {
	onServerAndCluster(t, func(e *testEnv) {
		c := e.open()
		for name, command := range corruptions {
			e.corruptCounter(name, command)
			for call, f := range map[string]func() (*holdfast.Lease, error){
				"Lock":    func() (*holdfast.Lease, error) { return c.Mutex(name, nil).Lock(e.Context()) },
				"TryLock": func() (*holdfast.Lease, error) { return c.Mutex(name, nil).TryLock(e.Context()) },
			} {
				_, err := f()
				if !errors.Is(err, holdfast.ErrCorrupt) {
					e.Errorf("%s: %s: %v, want ErrCorrupt", name, call, err)
					continue
				}
				for _, part := range []string{e.counterKey(name), describeValue(command), "safely below 2^53", "delete that key"} {
					if !strings.Contains(err.Error(), part) {
						e.Errorf("%s: the error does not contain %q: %v", name, part, err)
					}
				}
			}
			if left := e.pttl(e.key(name)); left != -2 {
				e.Errorf("%s: the lock was created, with PTTL %d", name, left)
			}
			e.Do("DEL", e.counterKey(name))
			e.unlock(e.lock(c, name, nil))
		}
	})
}

// TestCounterCorruptedWhileHeld checks that a hold can still be renewed, inspected,
// revoked and released after its token counter becomes invalid.
func TestCounterCorruptedWhileHeld(t *testing.T) {
	onServerAndCluster(t, func(e *testEnv) {
		a, b := e.open(), e.open()
		for name, command := range corruptions {
			e.Run(name, func(t *testing.T) {
				t.Parallel()
				e := e.withT(t)
				kept, revokedName := e.lock(a, name, longTTL), name+" revoked"
				revoked := e.lock(a, revokedName, longTTL)
				e.corruptCounter(name, command)
				e.corruptCounter(revokedName, command)
				if err := kept.Extend(e.Context(), time.Hour); err != nil {
					e.Errorf("Extend: %v", err)
				}
				e.unlock(kept)
				if left := e.pttl(e.key(name)); left != -2 {
					e.Errorf("the lock still exists after Unlock, with PTTL %d", left)
				}
				if err := b.Revoke(e.Context(), e.holder(b, revokedName), nil); err != nil {
					e.Error(err)
				}
				if h := e.holder(b, revokedName); !h.Revoked {
					e.Errorf("not revoked: %+v", h)
				}
				e.unlock(revoked)
			})
		}
	})
}

var corruptions = map[string]string{
	"a word":    "SET KEY abc",
	"too large": "SET KEY 9007199254740991",
	"negative":  "SET KEY -5",
	"a float":   "SET KEY 1e3",
	"overflow":  "SET KEY 99999999999999999999",
	"a list":    "RPUSH KEY 1",
	"a hash":    "HSET KEY a 1",
}

// describeValue returns how an error describes the value that command stores.
func describeValue(command string) string {
	w := strings.Fields(command)
	switch w[0] {
	case "RPUSH":
		return "a list"
	case "HSET":
		return "a hash"
	}
	return strconv.Quote(w[len(w)-1])
}

// corruptCounter replaces a lock's token counter with the value that command stores.
func (e *testEnv) corruptCounter(name, command string) {
	e.Helper()
	e.Do("DEL", e.counterKey(name))
	e.Do(commandArgs(command, e.counterKey(name))...)
}

// TestScriptCacheFlushed checks that each operation succeeds after SCRIPT FLUSH.
func TestScriptCacheFlushed(t *testing.T) {
	onNewServer(t, redistest.Spec{}, func(e *testEnv) {
		c, store := e.open(), e.newStore()
		step := func(name string, f func() error) {
			e.Helper()
			e.Do("SCRIPT", "FLUSH")
			if err := f(); err != nil {
				e.Errorf("%s: %v", name, err)
			}
		}
		var l *holdfast.Lease
		step("acquire", func() (err error) { l, err = c.Mutex("k", longTTL).TryLock(e.Context()); return err })
		step("renew", func() error { return l.Extend(e.Context(), time.Hour) })
		step("inspect", func() error { _, err := c.Holder(e.Context(), "k"); return err })
		h := e.inspect(store, "k")
		step("revoke", func() error { return store.Break(e.Context(), h.Name, h.Owner, h.Token, false) })
		step("release", func() error { return storetest.Unlock(l) })
		step("acquire again", func() (err error) { l, err = c.Mutex("k", nil).TryLock(e.Context()); return err })
		e.unlock(l)
	})
}
