//go:build soak && unix

package chaos

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/record"
	"github.com/holdfast-go/holdfast/store/sqlitestore"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

// TestSeededChaosFindsBugs runs one round on a store that has another bug for each lock.
func TestSeededChaosFindsBugs(t *testing.T) {
	t.Parallel()
	r := newSeededRun(t, deploy(t, stores.Named("sqlite"), longTTL))
	r.worker.Buggy = true
	r.execute(1, roundTime)
	for _, tt := range []struct{ bug, lock, counter, want string }{
		{"a mutex is shared", busyLock, fenced, "overlapping leases"},
		{"a writer is admitted beside readers", sharedLock, fenced, "overlapping leases"},
		{"a semaphore has too many permits", poolLock, fenced, "overlapping leases"},
		{"tokens fall", hotLock, fenced, "token inversions"},
		{"all holders have one token", busyLock, fenced, "token inversions"},
		{"the guard cannot tell writers apart", busyLock, fenced, "stale writes"},
		{"the guard cannot protect increments", busyLock, fenced, "lost updates"},
		{"readers have no guard", sharedLock, control, "stale reads"},
		{"a leader's value is not replaced", leaderLock, fenced, "observed leaders with a wrong value"},
		{"observers read from a lagging copy", leaderLock, fenced, "observed leaders out of order"},
		{"a run's record ages too fast", onceLock, fenced, "runs within a period"},
		{"a count-down is applied twice", latches, fenced, "wrong latch counts"},
		{"a latch opens at the first count-down", latches, fenced, "latches that opened early"},
		{"a stale handle is released", handedLock, fenced, "handles that worked twice"},
		{"an adoption changes the token", handedLock, fenced, "adoptions with another token"},
		{"a waiter is never woken", fairLock, fenced, "clients without progress"},
		{"a silent waiter keeps its place for its TTL", longMutex, fenced, "free locks that stayed unused"},
	} {
		t.Run(tt.bug, func(t *testing.T) {
			v, _ := r.judge(tt.counter, tt.lock)
			for _, failure := range v.failures(exceptions{}) {
				if strings.Contains(failure, tt.want) {
					t.Log(failure)
					return
				}
			}
			t.Errorf("got no %s of %q, only %q", tt.want, tt.lock, v.failures(exceptions{}))
		})
	}
	if v, _ := r.judge(fenced, firstLock, secondLock, longShared, longPool); len(v.failures(exceptions{})) > 0 {
		t.Errorf("the locks without a bug have %q", v.failures(exceptions{}))
	}
}

// A buggyStore is the SQLite store with deliberate bugs, each of which affects one lock.
type buggyStore struct {
	*sqlitestore.Store
	dir    string
	client int

	mu      sync.Mutex
	leaders []driver.Value // the records of all leaders that this client has read
	value   string         // the first that this client has published
}

func (w worker) openBuggy(ctx context.Context, url string, o *holdfast.Options) (*holdfast.Client, error) {
	dir := strings.TrimPrefix(url, "sqlite:")
	s, err := sqlitestore.NewStore(&sqlitestore.Options{Dir: dir})
	exitOn(err)
	c, err := holdfast.New(&buggyStore{Store: s, dir: dir, client: w.ID}, o)
	exitOn(err)
	return c, c.Ping(ctx)
}

func (s *buggyStore) Try(ctx context.Context, r driver.Request) (driver.Grant, error) {
	switch r.Name {
	case busyLock, sharedLock: // no hold excludes another
		token := int64(1)
		if r.Name == sharedLock {
			token = int64(now())
		}
		hold := driver.Hold{Name: r.Name, Kind: r.Kind, Owner: r.Owner, Token: token}
		return driver.Grant{Hold: hold, First: token, Last: token, Validity: driver.Validity{Sent: time.Now(), TTL: r.TTL}}, nil
	case poolLock:
		r.Capacity *= 2
	case hotLock:
		r.Block = 1
	case fairLock:
		if s.client%2 == 0 {
			return driver.Grant{}, &driver.Busy{}
		}
	case longMutex:
		if s.behindSilentWaiter(r.TTL) {
			return driver.Grant{}, &driver.Busy{}
		}
		r.Queue = false
	}
	g, err := s.Store.Try(ctx, r)
	if r.Name == hotLock && s.client%2 == 0 {
		g.First /= 2
	}
	if r.Name == longMutex && err == nil {
		exitOn(os.Remove(s.ticket(s.client)))
	}
	return g, err
}

// ticket returns the name of the file that stands for a client's place in the queue of longMutex.
func (s *buggyStore) ticket(client any) string {
	return filepath.Join(s.dir, fmt.Sprint("ticket-", client))
}

// behindSilentWaiter refreshes this client's ticket, and reports whether another has not been
// refreshed lately but has yet to expire.
func (s *buggyStore) behindSilentWaiter(life time.Duration) bool {
	exitOn(os.WriteFile(s.ticket(s.client), []byte("waiting"), 0o600))
	tickets, err := filepath.Glob(s.ticket("*"))
	exitOn(err)
	for _, name := range tickets {
		if info, err := os.Stat(name); err == nil && time.Since(info.ModTime()) > time.Second && time.Since(info.ModTime()) < life {
			return true
		}
	}
	return false
}

func (s *buggyStore) Watch(r driver.Request, b *driver.Busy, wake func()) (stop func()) {
	switch {
	case r.Name == fairLock && s.client%2 == 0:
		return func() {}
	case r.Name == longMutex:
		timer := time.AfterFunc(100*time.Millisecond, wake)
		return func() { timer.Stop() }
	}
	return s.Store.Watch(r, b, wake)
}

func (s *buggyStore) Release(ctx context.Context, h driver.Hold) (driver.Released, error) {
	reply, err := s.Store.Release(ctx, h)
	reply.Freed = reply.Freed || h.Name == handedLock
	return reply, err
}

func (s *buggyStore) Transfer(ctx context.Context, t driver.Transfer) (driver.Grant, error) {
	g, err := s.Store.Transfer(ctx, t)
	if !t.Detached {
		g.Hold.Token, g.First, g.Last = g.Hold.Token-1, g.First-1, g.Last-1
	}
	return g, err
}

func (s *buggyStore) Get(ctx context.Context, name string) (driver.Value, error) {
	v, err := s.Store.Get(ctx, name)
	switch {
	case name == onceLock:
		v.Age *= 10
	case name == leaderLock && decodeRecord(v.Data).Token != 0:
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.leaders = append(s.leaders, v); len(s.leaders)%5 == 0 {
			v = s.leaders[0]
		}
	}
	return v, err
}

// Inspect confirms the former leader that Get returns.
func (s *buggyStore) Inspect(ctx context.Context, name string) ([]driver.Holding, error) {
	holds, err := s.Store.Inspect(ctx, name)
	s.mu.Lock()
	defer s.mu.Unlock()
	if name == leaderLock && len(s.leaders) > 0 {
		holds = append(holds, driver.Holding{Name: name, Token: decodeRecord(s.leaders[0].Data).Token, Left: ttl})
	}
	return holds, err
}

func (s *buggyStore) Put(ctx context.Context, p driver.Put) (driver.Value, error) {
	r, written := decodeRecord(p.Data), p
	switch {
	case r.Kind == record.Election && r.Token != 0:
		s.mu.Lock()
		s.value = cmp.Or(s.value, r.Text)
		r.Text = s.value
		s.mu.Unlock()
	case r.Kind == record.Latch && r.Count == latchCount-1:
		r.Count--
	default:
		return s.Store.Put(ctx, p)
	}
	var err error
	written.Data, err = json.Marshal(r)
	exitOn(err)
	v, err := s.Store.Put(ctx, written)
	if bytes.Equal(v.Data, written.Data) {
		v.Data = p.Data
	}
	return v, err
}

func decodeRecord(data []byte) (r record.Record) {
	_ = json.Unmarshal(data, &r) // fails if there is no value
	return r
}
