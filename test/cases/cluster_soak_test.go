//go:build soak && unix

package cases_test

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
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// inCluster runs a case on the cluster that all cases share, in each layout, in
// names all over it.
func inCluster(t *testing.T, f func(w *world, c *redistest.Cluster)) {
	t.Helper()
	t.Parallel()
	for _, layout := range []redisstore.Layout{redisstore.HashLayout, redisstore.StringLayout} {
		inRealTime(t, "cluster "+string(layout), func(w *world) {
			c := redistest.SharedCluster(w)
			w.member(c.Nodes[0], layout, rand.Text()+":")
			f(w, c)
		})
	}
}

// member makes the cluster of s the place of the case.
func (w *world) member(s *redistest.Server, layout redisstore.Layout, prefix string) {
	w.Helper()
	w.serve(&server{Server: s, layout: layout, prefix: prefix, addr: s.Addr(), cluster: true})
}

// elsewhere is a master that has not got a key.
func elsewhere(c *redistest.Cluster, key string) *redistest.Server {
	has := c.Master(key)
	for _, s := range c.Nodes[:3] {
		if s.Addr() != has.Addr() {
			return s
		}
	}
	return nil
}

// Names in different slots are taken one by one, renewed in one call, and each
// node is asked for its own; names that no slot could have are refused with the
// rule.
func TestB099NamesInDifferentSlots(t *testing.T) {
	inCluster(t, func(w *world, c *redistest.Cluster) {
		a, b := w.client(), w.client()
		masters := map[string]bool{}
		var leases []*holdfast.Lease
		for i := range 20 {
			name := fmt.Sprint("lk", i)
			masters[c.Master(w.redis.key(name)).Addr()] = true
			leases = append(leases, a.lock(name, w.ttl(10)))
		}
		if len(masters) != 3 {
			w.Fatalf("the names are on %d masters, want 3", len(masters))
		}
		w.throughout(w.s(12), "all are renewed", func() bool {
			for _, l := range leases {
				if l.Check() != nil {
					return false
				}
			}
			return true
		})
		for _, l := range leases {
			b.refused(l.Name())
			w.unlock(l)
			w.unlock(b.lock(l.Name(), w.ttl(10)))
		}
		for _, name := range []string{"a{b", "a}b", "{}a"} {
			_, err := a.Mutex(name, nil).TryLock(context.Background())
			w.is(err, holdfast.ErrInvalid)
			if err == nil || !strings.Contains(err.Error(), "{") {
				w.Errorf("%q: %v, want the rule", name, err)
			}
		}
	})
}

// While a slot moves, and while nobody has it, a lock in it is extended and freed
// as ever, and nobody hears of a loss.
func TestB101Resharding(t *testing.T) {
	inCluster(t, func(w *world, c *redistest.Cluster) {
		a, b := w.client(), w.client()
		tag := "{" + rand.Text() + "}" // of a slot that no other case moves
		held := map[string]*holdfast.Lease{}
		steps := []string{"TRYAGAIN", "ASK", "MOVED"}
		for _, step := range steps {
			held[step] = a.lock(tag+step, w.ttl(60))
		}
		slot := w.redis.key(tag)
		m := c.StartMove(slot, elsewhere(c, slot))
		for _, step := range steps {
			switch step {
			case "TRYAGAIN":
				m.Keys(w.redis.key(tag + step)) // without its counter
			case "ASK":
				m.Keys()
			case "MOVED":
				m.Finish()
			}
			w.is(held[step].Extend(context.Background(), w.s(90)), nil)
			w.is(held[step].Check(), nil)
			w.unlock(held[step])
		}
		for _, step := range steps {
			w.unlock(b.lock(tag+step, w.ttl(10)))
		}
	})
	for _, layout := range []redisstore.Layout{redisstore.HashLayout, redisstore.StringLayout} {
		inRealTime(t, "CLUSTERDOWN "+string(layout), func(w *world) {
			s := redistest.Start(w, redistest.Spec{Args: words("--cluster-enabled yes --cluster-require-full-coverage no")})
			s.Do("CLUSTER", "ADDSLOTSRANGE", 0, 16383)
			w.soon(w.s(60), "the cluster takes writes", func() bool { _, err := s.TryDo("SET", "x", 1); return err == nil })
			w.member(s, layout, "")
			a := w.client()
			l := a.lock("k", w.ttl(60))
			slot := s.Do("CLUSTER", "KEYSLOT", "k")
			s.Do("CLUSTER", "DELSLOTS", slot)
			freed := make(chan error, 1)
			go func() { freed <- l.Unlock() }()
			w.soon(w.s(60), "the release was refused", func() bool {
				return strings.Contains(s.Do("INFO", "errorstats").(string), "CLUSTERDOWN")
			})
			s.Do("CLUSTER", "ADDSLOTS", slot)
			w.is(<-freed, nil)
			if w.held("k") {
				w.Error("the release left the lock")
			}
		})
	}
}

// Who enters leaves, whatever happens to connections and slots meanwhile.
func TestB103EveryEnterHasAnExit(t *testing.T) {
	inCluster(t, func(w *world, c *redistest.Cluster) {
		name := "{" + rand.Text() + "}" // in a slot that no other case moves
		slot := w.redis.key(name)
		var entered, left atomic.Int32
		var all sync.WaitGroup
		defer all.Wait()
		// An ASK redirect is only valid for the move that caused it (see
		// docs/guarantees.md), so the next move starts when running calls have ended.
		var calls sync.RWMutex
		for range 4 {
			a := w.client()
			all.Go(func() {
				for range scaled(w, 25, 1800) {
					calls.RLock()
					err := a.Mutex(name, nil).TryDo(context.Background(), func(context.Context, *holdfast.Lease) error {
						entered.Add(1)
						w.pass(w.s(0.004))
						left.Add(1)
						return nil
					})
					calls.RUnlock()
					if err != nil && !errors.Is(err, holdfast.ErrHeld) && !errors.Is(err, holdfast.ErrUnavailable) && !errors.Is(err, holdfast.ErrRefused) {
						w.Errorf("TryDo: %v", err)
					}
					w.pass(w.s(0.01))
				}
			})
		}
		done := make(chan struct{})
		go func() {
			all.Wait()
			close(done)
		}()
		for over := false; !over; {
			select {
			case <-done:
				over = true
			default:
				c.Move(slot, elsewhere(c, slot))
				calls.Lock()
				calls.Unlock()
			}
		}
		if entered.Load() == 0 || entered.Load() != left.Load() {
			w.Errorf("%d have entered and %d left", entered.Load(), left.Load())
		}
		w.soon(w.s(60), "the lock is free", func() bool { return !w.held(name) })
	})
}

// A lock, its counter and its channel are in one slot, whatever the name, so that
// a release can tell on any server; and it frees the lock where it may not.
func TestB109SlotOfTheChannel(t *testing.T) {
	inCluster(t, func(w *world, c *redistest.Cluster) {
		a, b := w.client(), w.client()
		for _, name := range []string{"plain", "{tag}", "a{tag}b", "{tag}{other}", "{a}}"} {
			l := a.lock(name, w.ttl(60))
			slot := c.Slot(w.redis.key(name))
			p := b.queue(context.Background(), name, w.ttl(60))
			node := c.Master(w.redis.key(name))
			w.soon(w.s(30), "somebody listens in the slot of "+name, func() bool {
				for _, channel := range node.Do("PUBSUB", "SHARDCHANNELS", "*"+name+"*").([]any) {
					if c.Slot(channel) == slot && strings.Contains(channel.(string), w.redis.prefix) {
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
				w.Errorf("the counter of %q is in another slot", name)
			}
			w.unlock(l)
			w.unlock(p.gets(w.s(30)))
		}
	})
}
