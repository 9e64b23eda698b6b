package record_test

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"pgregory.net/rapid"
)

// observer collects what Observe yields.
type observer struct {
	*call
	mu   sync.Mutex
	seen []holdfast.Leader
}

func (e *env) observe(c *client) *observer {
	o := new(observer)
	o.call = e.start(func(ctx context.Context) (last error) {
		for leader, err := range c.Election("k", nil).Observe(ctx) {
			o.mu.Lock()
			if last = err; err == nil {
				o.seen = append(o.seen, leader)
			}
			o.mu.Unlock()
		}
		return last
	})
	settle()
	return o
}

func (o *observer) leaders() []holdfast.Leader {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.Clone(o.seen)
}

func (e *env) wantSeen(o *observer, want ...string) {
	e.Helper()
	settle()
	var got []string
	for _, l := range o.leaders() {
		got = append(got, l.Value)
	}
	if !slices.Equal(got, want) {
		e.Errorf("the observer saw %q, want %q", got, want)
	}
}

func (e *env) campaign(c *client, value string) *holdfast.Lease {
	e.Helper()
	l, err := c.Election("k", nil).Campaign(e.Context(), value)
	e.must(err)
	return l
}

type electionStep struct {
	Op   string
	Pick int
}

type candidate struct {
	*call
	client *client
	value  string
	lease  *holdfast.Lease
}

// Once things have settled, there is one leader if there is any candidate, and Leader and the
// observer name it. The observer's tokens only grow.
func TestElectionMatchesModel(t *testing.T) {
	checkModel(t, func(t *rapid.T) electionStep {
		ops := []string{"campaign", "campaign", "leave", "crash", "sleep"}
		return electionStep{rapid.SampledFrom(ops).Draw(t, "op"), rapid.IntRange(0, 11).Draw(t, "pick")}
	}, func(e *env, steps []electionStep) error {
		watcher := e.open()
		o := e.observe(watcher)
		var candidates []*candidate
		for i, s := range steps {
			switch {
			case s.Op == "campaign":
				c := &candidate{client: e.open(), value: fmt.Sprint(i)}
				c.client.net.Next(drivertest.Put, survivable[s.Pick%len(survivable)])
				c.call = e.start(func(ctx context.Context) (err error) {
					c.lease, err = c.client.Election("k", nil).Campaign(ctx, c.value)
					return err
				})
				candidates = append(candidates, c)
			case s.Op == "sleep":
				time.Sleep(time.Duration(s.Pick) * 5 * time.Second)
			case len(candidates) > 0:
				c := candidates[s.Pick%len(candidates)]
				candidates = slices.DeleteFunc(candidates, func(x *candidate) bool { return x == c })
				if s.Op == "crash" {
					c.client.net.Partition(nil)
					time.Sleep(30 * time.Second)
				}
				c.cancel()
				_ = c.wait()
				_ = c.lease.Unlock() // fails unless c leads
			}
			time.Sleep(5 * time.Second) // for a resend
			if err := checkElection(e, watcher, o, candidates); err != nil {
				return fmt.Errorf("step %d: %w", i, err)
			}
		}
		return nil
	})
}

func checkElection(e *env, watcher *client, o *observer, candidates []*candidate) error {
	settle()
	var want holdfast.Leader
	for _, c := range candidates {
		if !c.returned() {
			continue
		}
		if c.lease.Check() != nil || want.Token != 0 {
			return fmt.Errorf("candidate %s returned %v beside the leader %+v", c.value, c.err, want)
		}
		want.Value, want.Token = c.value, c.lease.Token()
	}
	got, _ := watcher.Election("k", nil).Leader(e.Context())
	seen := o.leaders()
	if got.Value != want.Value || got.Token != want.Token || seen[len(seen)-1] != got || (want.Token == 0) != (len(candidates) == 0) {
		return fmt.Errorf("of %d candidates, %+v leads; Leader returned %+v, and the observer saw %+v", len(candidates), want, got, seen)
	}
	var last int64
	for _, l := range seen {
		if l.Token != 0 && l.Token <= last {
			return fmt.Errorf("the observer saw %+v", seen)
		}
		last = max(last, l.Token)
	}
	return nil
}

func TestObserverSeesChangesAtOnce(t *testing.T) {
	inBubble(t, func(e *env) {
		o, c := e.observe(e.open()), e.open()
		l := e.campaign(c, "a")
		e.wantSeen(o, "", "a")
		e.wantErr(c.Election("k", nil).TryDo(e.Context(), "b", noop), holdfast.ErrHeld)
		e.must(l.Unlock())
		e.must(c.Close(e.Context())) // must not lose the notification
		e.wantSeen(o, "", "a", "")
		o.cancel()
		e.wantErr(o.wait(), context.Canceled)
	})
}

func TestObserverSeesCrashAtExpiry(t *testing.T) {
	inBubble(t, func(e *env) {
		c := e.open()
		l, err := c.Election("k", &holdfast.ElectionOptions{TTL: time.Second}).Campaign(e.Context(), "a")
		e.must(err)
		o := e.observe(e.open())
		c.net.Partition(nil)
		time.Sleep(time.Second)
		e.wantSeen(o, "a", "")
		e.wantErr(l.Unlock(), holdfast.ErrLost)
	})
}

func TestLateWriteOfDeposedLeaderChangesNothing(t *testing.T) {
	inBubble(t, func(e *env) {
		old := e.open()
		old.always(drivertest.Put, drivertest.Fault{Again: []time.Duration{time.Second, 2 * time.Second}})
		e.must(e.campaign(old, "old").Unlock())
		l := e.campaign(e.open(), "new")
		o := e.observe(e.open())
		time.Sleep(10 * time.Second)
		e.wantSeen(o, "new")
		e.must(l.Unlock())
	})
}

func TestLeaderOutlastsItsRecordsTTL(t *testing.T) {
	inBubble(t, func(e *env) {
		c := e.open()
		l := e.campaign(c, "a")
		o := e.observe(e.open())
		time.Sleep(61 * time.Minute)
		e.wantSeen(o, "a")
		o.cancel()
		if got, err := c.Election("k", nil).Leader(e.Context()); got.Value != "a" || got.Token != l.Token() || got.PID == 0 {
			e.Errorf("Leader = %+v, %v", got, err)
		}
		e.must(l.Unlock())
		time.Sleep(2 * time.Hour)
		if left, err := e.server.Store().(driver.ValueStore).Values(e.Context()); len(left) > 0 {
			e.Errorf("the store still has %+v, %v", left, err)
		}
	})
}

func TestRevokedLeaderIsNotReported(t *testing.T) {
	inBubble(t, func(e *env) {
		deaf, c := e.open(), e.open()
		l := e.campaign(deaf, "a")
		deaf.net.Partition(nil)
		h, err := c.Holder(e.Context(), "k")
		e.must(err)
		e.must(c.Revoke(e.Context(), h, nil))
		e.wantErr(errorOf(c.Election("k", nil).Leader(e.Context())), holdfast.ErrNotHeld)
		_ = l.Unlock()
	})
}

func TestCampaignThatCannotPublish(t *testing.T) {
	inBubble(t, func(e *env) {
		c := e.open()
		c.always(drivertest.Put, drivertest.Fault{LoseRequest: true})
		e.wantErr(c.Election("k", nil).TryDo(e.Context(), "a", noop), holdfast.ErrUnavailable)
		e.must(e.open().Mutex("k", nil).TryDo(e.Context(), noop))

		endless := e.start(func(ctx context.Context) error { return c.Election("k", nil).Do(ctx, "a", noop) })
		time.Sleep(5 * time.Minute)
		c.net.Plan(nil)
		e.must(endless.wait())
	})
}
