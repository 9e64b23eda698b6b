package record_test

import (
	"context"
	"fmt"
	"math"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/store/memstore"
	"github.com/holdfast-go/holdfast/store/quorum"
)

const rewriteInterval = 30 * time.Second

// raiseTokens makes the next token larger than any that a test reaches after a loss of data.
func (e *env) raiseTokens() {
	e.Helper()
	m := e.open().Mutex("k", nil)
	for range 50 {
		e.must(m.TryDo(e.Context(), noop))
	}
}

func (e *env) value() driver.Value {
	e.Helper()
	v, err := e.server.Store().(driver.ValueStore).Get(e.Context(), "k")
	e.must(err)
	return v
}

// put writes a value as every release writes a leader's: unless the store has a later version.
func (e *env) put(version int64, data string) {
	e.Helper()
	p := driver.Put{Name: "k", IfAtMost: version, Version: version, Data: []byte(data), TTL: time.Hour}
	e.must(errorOf(e.server.Store().(driver.ValueStore).Put(e.Context(), p)))
}

// putOldLeader writes what the leader with that token writes during its term.
func (e *env) putOldLeader(token int64) {
	e.Helper()
	e.put(2*token, fmt.Sprintf(`{"kind":"election","token":%d,"text":"old"}`, token))
}

// putOldEnd writes what the leader with that token writes after its term.
func (e *env) putOldEnd(token int64) {
	e.Helper()
	e.put(2*token+1, `{"kind":"election"}`)
}

func (e *env) wantLeader(want string) {
	e.Helper()
	settle()
	if got, err := e.open().Election("k", nil).Leader(e.Context()); got.Value != want {
		e.Errorf("Leader = %+v, %v; want %q", got, err, want)
	}
}

// startCampaign campaigns in the background, and leads until the call is canceled.
func (e *env) startCampaign(c *client, value string) *call {
	return e.start(func(ctx context.Context) error {
		return c.Election("k", nil).TryDo(ctx, value, func(ctx context.Context, _ *holdfast.Lease) error {
			<-ctx.Done()
			return nil
		})
	})
}

func TestOrdinaryTermSendsFiveRequests(t *testing.T) {
	inBubble(t, func(e *env) {
		for range 2 {
			c := e.open()
			e.must(c.Election("k", nil).Do(e.Context(), "a", noop))
			if settle(); len(c.net.Calls()) != 5 {
				e.Errorf("the requests are %+v, want a try, a read, a write, a release and a write", c.net.Calls())
			}
		}
	})
}

func TestCandidatesLeadAboveAnOldRecord(t *testing.T) {
	for name, write := range map[string]func(*env, int64){"term": (*env).putOldLeader, "end": (*env).putOldEnd} {
		for _, method := range []drivertest.Method{drivertest.Get, drivertest.Inspect, drivertest.Put} {
			t.Run(name+"/"+string(method), func(t *testing.T) {
				inBubble(t, func(e *env) {
					write(e, 1000)
					for i, fault := range survivable {
						c, value := e.open(), fmt.Sprint(i)
						c.net.Next(method, fault)
						l := e.campaign(c, value)
						e.wantLeader(value)
						time.Sleep(2 * rewriteInterval)
						e.wantLeader(value)
						e.must(l.Unlock())
					}
				})
			})
		}
	}
}

func TestCandidateWithARaisedEpochLeadsAboveAnOldRecord(t *testing.T) {
	inBubble(t, func(e *env) {
		e.putOldLeader(1000)
		c, err := holdfast.New(e.server.Store(), &holdfast.Options{Epoch: 1})
		e.must(err)
		defer c.Close(e.Context())
		l := e.campaign(&client{Client: c}, "new")
		defer l.Unlock()
		if got, err := c.Election("k", nil).Leader(e.Context()); got.Value != "new" || got.Token != l.Token() {
			e.Errorf("Leader = %+v, %v; want the token %d", got, err, l.Token())
		}
	})
}

func TestOldVersionArrivesDuringTheCampaign(t *testing.T) {
	inBubble(t, func(e *env) {
		c := e.open()
		c.always(drivertest.Put, drivertest.Fault{Before: time.Second})
		time.AfterFunc(500*time.Millisecond, func() { e.putOldLeader(1000) })
		time.AfterFunc(1500*time.Millisecond, func() { e.putOldEnd(1000) })
		defer e.campaign(c, "new").Unlock()
		e.wantLeader("new")
	})
}

func TestOldVersionArrivesAfterTheCampaign(t *testing.T) {
	for name, inject := range map[string]func(*client, drivertest.Fault){
		"rewrite":      func(c *client, f drivertest.Fault) { c.net.Next(drivertest.Put, f) },
		"confirmation": func(c *client, f drivertest.Fault) { c.net.Next(drivertest.Inspect, f) },
		"raise":        func(c *client, f drivertest.Fault) { c.net.Next(drivertest.Put, drivertest.Fault{}, f) },
	} {
		for i, fault := range survivable {
			t.Run(fmt.Sprint(name, "/", i), func(t *testing.T) {
				inBubble(t, func(e *env) {
					c := e.open()
					l := e.campaign(c, "new")
					o := e.observe(e.open())
					e.putOldEnd(1000)
					inject(c, fault)
					time.Sleep(rewriteInterval + 5*time.Second)
					e.wantSeen(o, "new", "", "new")

					c.net.Forget()
					time.Sleep(rewriteInterval)
					if calls := c.net.Calls(drivertest.Inspect, drivertest.Put); len(calls) != 1 {
						e.Errorf("the next rewrite sent %+v, want one write", calls)
					}
					e.must(l.Unlock())
					e.wantSeen(o, "new", "", "new", "")
				})
			})
		}
	}
}

// The candidate's lease is still valid, and its successor gets the same token.
func TestCandidateWhoseHoldIsErasedDoesNotLead(t *testing.T) {
	for _, slow := range []drivertest.Method{drivertest.Get, drivertest.Inspect, drivertest.Put} {
		t.Run(string(slow), func(t *testing.T) {
			inBubble(t, func(e *env) {
				e.putOldLeader(1000)
				c := e.open()
				c.net.Next(slow, drivertest.Fault{Before: time.Second})
				stale := e.startCampaign(c, "stale")
				settle()
				e.server.Forget()
				e.putOldLeader(1000)
				defer e.campaign(e.open(), "new").Unlock()
				if time.Sleep(2 * time.Second); !stale.returned() {
					e.Error("the candidate leads beside its successor")
				}
				e.wantLeader("new")
				stale.cancel()
				e.wantErr(stale.wait(), holdfast.ErrLost)
			})
		})
	}
}

func TestDeposedLeaderRaisesNoVersion(t *testing.T) {
	inBubble(t, func(e *env) {
		old, err := e.open().Election("k", &holdfast.ElectionOptions{TTL: time.Hour}).Campaign(e.Context(), "old")
		e.must(err)
		defer old.Unlock()
		time.Sleep(time.Second)
		e.server.Forget()
		e.raiseTokens()
		defer e.campaign(e.open(), "new").Unlock()
		o := e.observe(e.open())
		time.Sleep(3 * rewriteInterval)
		e.must(old.Check())
		e.wantSeen(o, "new")
	})
}

// One server of three has the hold, and the one that could make it a majority is down.
func TestHoldOnAMinorityRaisesNoVersion(t *testing.T) {
	inBubble(t, func(e *env) {
		emptied, down := memstore.NewServer(), drivertest.NewFaulty(memstore.NewServer().Store())
		s, err := quorum.NewStore([]driver.Store{e.server.Store(), emptied.Store(), down}, nil)
		e.must(err)
		c, err := holdfast.New(s, nil)
		e.must(err)
		defer c.Close(e.Context())
		l, err := c.Election("k", &holdfast.ElectionOptions{TTL: 5 * time.Minute}).Campaign(e.Context(), "a")
		e.must(err)
		settle()
		emptied.Forget()
		down.Partition(driver.ErrUnavailable)
		e.putOldLeader(1 << 52)
		if time.Sleep(2 * rewriteInterval); e.value().Version != 1<<53 {
			e.Errorf("the record was replaced by %s", e.value().Data)
		}
		down.Heal()
		_ = l.Unlock()
	})
}

// The tokens catch up with a raised version, so that two leaders would have the same one.
func TestLateEndOfARaisedTermHidesNoSuccessor(t *testing.T) {
	inBubble(t, func(e *env) {
		e.putOldEnd(1)
		c := e.open()
		l := e.campaign(c, "raised")
		c.always(drivertest.Put, drivertest.Fault{Before: time.Second})
		e.must(l.Unlock())
		defer e.campaign(e.open(), "next").Unlock()
		time.Sleep(2 * time.Second)
		e.wantLeader("next")
	})
}

func TestLeaderLeavesARecordOfAnotherKind(t *testing.T) {
	inBubble(t, func(e *env) {
		defer e.campaign(e.open(), "a").Unlock()
		e.put(1000, `{"kind":"latch","count":1}`)
		time.Sleep(2 * rewriteInterval)
		e.wantCount(1)
	})
}

func TestRaisedVersionDoesNotOverflow(t *testing.T) {
	inBubble(t, func(e *env) {
		e.putOldEnd(math.MaxInt64/2 - 1)
		election := e.open().Election("k", nil)
		e.must(election.Do(e.Context(), "last", noop))
		if settle(); e.value().Version != math.MaxInt64 {
			e.Errorf("the term ended with version %d", e.value().Version)
		}
		e.wantErr(election.Do(e.Context(), "beyond", noop), holdfast.ErrRefused)
	})
}

func TestEndOfALostTermHidesNoSuccessor(t *testing.T) {
	for name, end := range map[string]func(*holdfast.Lease){
		"renewal": func(l *holdfast.Lease) { <-l.Context().Done() },
		"release": func(*holdfast.Lease) {},
	} {
		for successor, prepare := range map[string]func(*env){
			"smaller token": (*env).raiseTokens,
			"same token":    func(*env) {},
		} {
			t.Run(name+"/"+successor, func(t *testing.T) {
				inBubble(t, func(e *env) {
					prepare(e)
					old := e.campaign(e.open(), "old")
					e.server.Forget()
					defer e.campaign(e.open(), "new").Unlock()
					end(old)
					e.wantErr(old.Unlock(), holdfast.ErrLost)
					e.wantLeader("new")
				})
			})
		}
	}
}

// Candidates of earlier releases could not lead above that record.
func TestLostLeaderWritesNothingToAnEmptyStore(t *testing.T) {
	inBubble(t, func(e *env) {
		l := e.campaign(e.open(), "old")
		e.server.Forget()
		<-l.Context().Done()
		e.wantErr(l.Unlock(), holdfast.ErrLost)
		if settle(); e.value().Version != 0 {
			e.Errorf("the store has %s", e.value().Data)
		}
	})
}

func TestObserverSeesTheEndOfALimitedTermAtOnce(t *testing.T) {
	inBubble(t, func(e *env) {
		l, err := e.open().Election("k", &holdfast.ElectionOptions{MaxHold: 2 * time.Second}).Campaign(e.Context(), "a")
		e.must(err)
		defer l.Unlock()
		o := e.observe(e.open())
		<-l.Context().Done()
		e.wantSeen(o, "a", "")
	})
}

func TestObserverSeesASuccessorWithTheSameToken(t *testing.T) {
	inBubble(t, func(e *env) {
		defer e.campaign(e.open(), "old").Unlock()
		o := e.observe(e.open())
		e.server.Forget()
		defer e.campaign(e.open(), "new").Unlock()
		time.Sleep(5 * time.Second)
		e.wantSeen(o, "old", "new")
	})
}
