//go:build soak && unix

package cases

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// inCluster runs f on the shared Redis Cluster, once per layout. The key prefix has
// no hash tag, so lock names spread over all slots.
func inCluster(t *testing.T, f func(e *env, c *redistest.Cluster)) {
	t.Helper()
	t.Parallel()
	for _, layout := range []redisstore.Layout{redisstore.HashLayout, redisstore.StringLayout} {
		inRealTime(t, "cluster "+string(layout), func(e *env) {
			c := redistest.SharedCluster(e)
			e.useCluster(c.Nodes[0], layout, rand.Text()+":")
			f(e, c)
		})
	}
}

// useCluster points the environment at the cluster that s belongs to.
func (e *env) useCluster(s *redistest.Server, layout redisstore.Layout, prefix string) {
	e.Helper()
	e.useRedis(&server{Server: s, layout: layout, prefix: prefix, addr: s.Addr(), cluster: true})
}

// otherMaster returns a master that does not own key's slot.
func otherMaster(c *redistest.Cluster, key string) *redistest.Server {
	current := c.Master(key)
	for _, s := range c.Nodes[:3] {
		if s.Addr() != current.Addr() {
			return s
		}
	}
	return nil
}

// Names in different slots are acquired separately and renewed in one call, which is
// split by node. A name with an invalid hash tag is rejected with an error that
// states the rule.
func TestB099NamesInDifferentSlots(t *testing.T) {
	inCluster(t, func(e *env, c *redistest.Cluster) {
		a, b := e.Client(), e.Client()
		masters := map[string]bool{}
		var leases []*holdfast.Lease
		for i := range 20 {
			name := fmt.Sprint("lk", i)
			masters[c.Master(e.redis.key(name)).Addr()] = true
			leases = append(leases, a.Lock(name, e.TTL(10)))
		}
		if len(masters) != 3 {
			e.Fatalf("the names are on %d masters, want 3", len(masters))
		}
		e.Consistently(e.Sec(12), "all leases are renewed", func() bool {
			for _, l := range leases {
				if l.Check() != nil {
					return false
				}
			}
			return true
		})
		for _, l := range leases {
			b.WantErrHeld(l.Name())
			e.Unlock(l)
			e.Unlock(b.Lock(l.Name(), e.TTL(10)))
		}
		for _, name := range []string{"a{b", "a}b", "{}a"} {
			_, err := a.Mutex(name, nil).TryLock(context.Background())
			e.WantErr(err, holdfast.ErrInvalid)
			if err == nil || !strings.Contains(err.Error(), driver.CheckName(name).Error()) {
				e.Errorf("TryLock(%q) = %v, want an error that explains the hash tag rule", name, err)
			}
		}
	})
}

// A lock can be extended and released while its slot is migrating, and released
// while the slot is briefly unassigned. No loss is reported.
func TestB101Resharding(t *testing.T) {
	inCluster(t, func(e *env, c *redistest.Cluster) {
		a, b := e.Client(), e.Client()
		tag := "{" + rand.Text() + "}" // selects a slot that no other test migrates
		held := map[string]*holdfast.Lease{}
		steps := []string{"TRYAGAIN", "ASK", "MOVED"}
		for _, step := range steps {
			held[step] = a.Lock(tag+step, e.TTL(60))
		}
		slot := e.redis.key(tag)
		m := c.StartMove(slot, otherMaster(c, slot))
		for _, step := range steps {
			switch step {
			case "TRYAGAIN":
				m.MigrateKeys(e.redis.key(tag + step)) // migrate the lock but not its token counter
			case "ASK":
				m.MigrateKeys()
			case "MOVED":
				m.Finish()
			}
			e.NoErr(held[step].Extend(context.Background(), e.Sec(90)))
			e.NoErr(held[step].Check())
			e.Unlock(held[step])
		}
		for _, step := range steps {
			e.Unlock(b.Lock(tag+step, e.TTL(10)))
		}
	})
	for _, layout := range []redisstore.Layout{redisstore.HashLayout, redisstore.StringLayout} {
		inRealTime(t, "CLUSTERDOWN "+string(layout), func(e *env) {
			s := redistest.Start(e, redistest.Spec{Args: words("--cluster-enabled yes --cluster-require-full-coverage no")})
			s.Do("CLUSTER", "ADDSLOTSRANGE", 0, 16383)
			e.Eventually(e.Sec(60), "the cluster accepts writes", func() bool { _, err := s.TryDo("SET", "x", 1); return err == nil })
			e.useCluster(s, layout, "")
			a := e.Client()
			l := a.Lock("k", e.TTL(60))
			slot := s.Do("CLUSTER", "KEYSLOT", "k")
			s.Do("CLUSTER", "DELSLOTS", slot)
			freed := make(chan error, 1)
			go func() { freed <- l.Unlock() }()
			e.Eventually(e.Sec(60), "the release was refused", func() bool {
				return strings.Contains(s.Do("INFO", "errorstats").(string), "CLUSTERDOWN")
			})
			s.Do("CLUSTER", "ADDSLOTS", slot)
			e.NoErr(<-freed)
			if e.Held("k") {
				e.Error("lock is still held after Unlock")
			}
		})
	}
}

// Every TryDo call returns, even while the lock's slot keeps migrating.
func TestB103TryDoReturnsDuringResharding(t *testing.T) {
	inCluster(t, func(e *env, c *redistest.Cluster) {
		name := "{" + rand.Text() + "}" // selects a slot that no other test migrates
		slot := e.redis.key(name)
		var entered, exited atomic.Int32
		var wg sync.WaitGroup
		defer wg.Wait()
		// An ASK redirect is only valid for the move that caused it (see
		// docs/reference/guarantees.md), so the next move starts when running calls have ended.
		var calls sync.RWMutex
		for range 4 {
			a := e.Client()
			wg.Go(func() {
				for range e.Rounds(25, 1800) {
					calls.RLock()
					err := a.Mutex(name, nil).TryDo(context.Background(), func(context.Context, *holdfast.Lease) error {
						entered.Add(1)
						e.Sleep(e.Sec(0.004))
						exited.Add(1)
						return nil
					})
					calls.RUnlock()
					if err != nil && !errors.Is(err, holdfast.ErrHeld) && !errors.Is(err, holdfast.ErrUnavailable) && !errors.Is(err, holdfast.ErrRefused) {
						e.Errorf("TryDo: %v", err)
					}
					e.Sleep(e.Sec(0.01))
				}
			})
		}
		done := make(chan struct{})
		go func() {
			wg.Wait()
			close(done)
		}()
		for finished := false; !finished; {
			select {
			case <-done:
				finished = true
			default:
				c.Move(slot, otherMaster(c, slot))
				calls.Lock()
				calls.Unlock()
			}
		}
		if entered.Load() == 0 || entered.Load() != exited.Load() {
			e.Errorf("body was entered %d times and exited %d times, want equal and nonzero", entered.Load(), exited.Load())
		}
		e.Eventually(e.Sec(60), "the lock is free", func() bool { return !e.Held(name) })
	})
}

// A lock, its token counter and its channel share a slot for every form of name, so
// the release script can publish on any cluster.
func TestB109ChannelSharesLockSlot(t *testing.T) {
	inCluster(t, func(e *env, c *redistest.Cluster) {
		a, b := e.Client(), e.Client()
		for _, name := range []string{"plain", "{tag}", "a{tag}b", "{tag}{other}", "{a}}"} {
			l := a.Lock(name, e.TTL(60))
			slot := c.Slot(e.redis.key(name))
			p := b.StartWaiter(context.Background(), name, e.TTL(60))
			node := c.Master(e.redis.key(name))
			e.Eventually(e.Sec(30), "a subscriber appears in the slot of "+name, func() bool {
				for _, channel := range node.Do("PUBSUB", "SHARDCHANNELS", "*"+name+"*").([]any) {
					if c.Slot(channel) == slot && strings.Contains(channel.(string), e.redis.prefix) {
						return true
					}
				}
				return false
			})
			for _, key := range node.Do("CLUSTER", "GETKEYSINSLOT", slot, 100).([]any) {
				if strings.HasSuffix(key.(string), name+"}:hf:token") || strings.HasSuffix(key.(string), name+":hf:token") {
					slot = -1
				}
			}
			if slot >= 0 {
				e.Errorf("the counter of %q is in another slot", name)
			}
			e.Unlock(l)
			e.Unlock(p.Acquired(e.Sec(30)))
		}
	})
}

func TestB099MultiAcrossSlots(t *testing.T) {
	inCluster(t, func(e *env, c *redistest.Cluster) {
		a, b, ctx := e.Client(), e.Client(), context.Background()
		masters := map[string]bool{}
		var names []string
		for i := range 20 {
			names = append(names, fmt.Sprint("multi", i))
			masters[c.Master(e.redis.key(names[i])).Addr()] = true
		}
		if len(masters) != 3 {
			e.Fatalf("the names are on %d masters, want 3", len(masters))
		}
		blocker := b.Lock("multi9", e.TTL(60)) // the last in order
		_, err := a.Multi(names, nil).TryLock(ctx)
		if held, ok := errors.AsType[*holdfast.HeldError](err); !ok || held.Name != "multi9" {
			e.Errorf("got %v, want that multi9 is held", err)
		}
		e.Unlock(blocker)
		all, err := b.Multi(names, nil).TryLock(ctx)
		e.NoErr(err)
		for _, name := range names {
			a.WantErrHeld(name)
		}
		e.NoErr(all.Unlock())
	})
}
