package quorum_test

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/store/quorum"
)

var asNew = &holdfast.InitOptions{NewQuorum: true}

// onEmptyNodes runs a subtest on three nodes in their first quarantine.
func onEmptyNodes(t *testing.T, name string, test func(q *memQuorum, c *holdfast.Client, links []*drivertest.Faulty)) {
	t.Run(name, func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			q := newMemQuorum(t, 3)
			for _, s := range q.servers {
				s.Forget()
			}
			c, links := q.client(nil)
			test(q, c, links)
		})
	})
}

// wantInit checks the error of Init and the number of nodes that vote afterwards.
func (q *memQuorum) wantInit(c *holdfast.Client, o *holdfast.InitOptions, want error, wantVoters int) {
	q.Helper()
	err, voters := c.Init(q.Context(), o), 0
	for i := range q.servers {
		if x, _ := q.node(i).Standing(q.Context()); x.Voting {
			voters++
		}
	}
	if !errors.Is(err, want) || voters != wantVoters {
		q.Errorf("Init = %v with %d voters, want %v with %d", err, voters, want, wantVoters)
	}
}

func TestInitWaits(t *testing.T) {
	const quarantine = 330 * time.Second
	onEmptyNodes(t, "interrupted", func(q *memQuorum, c *holdfast.Client, _ []*drivertest.Faulty) {
		end := time.Now().Add(quarantine)
		ctx, cancel := context.WithTimeout(q.Context(), time.Minute)
		defer cancel()
		if err := c.Init(ctx, nil); !errors.Is(err, context.DeadlineExceeded) {
			q.Errorf("Init = %v, want DeadlineExceeded", err)
		}
		c, _ = q.client(nil)
		reports := 0
		q.wantInit(c, &holdfast.InitOptions{Progress: func(p holdfast.InitProgress) {
			if reports++; p.Warning || p.Left != time.Until(end) {
				q.Fatalf("progress = %+v, want %v left", p, time.Until(end))
			}
		}}, nil, 3)
		q.wantInit(c, nil, nil, 3)
		if late := time.Since(end); late != 0 || reports != 270 {
			q.Errorf("Init ended %v late after %d reports, want 0s and 270", late, reports)
		}
	})
	onEmptyNodes(t, "restart and lost messages", func(q *memQuorum, c *holdfast.Client, links []*drivertest.Faulty) {
		start := time.Now()
		time.AfterFunc(time.Minute, q.servers[0].Restart)
		links[1].Next(drivertest.Quarantine, drivertest.Fault{LoseRequest: true})
		links[2].Next(drivertest.Admit, drivertest.Fault{LoseRequest: true}, drivertest.Fault{LoseReply: true})
		q.wantInit(c, nil, nil, 3)
		if d := time.Since(start); d < time.Minute+quarantine {
			q.Errorf("Init took %v, want a full quarantine after the restart", d)
		}
	})
	onEmptyNodes(t, "writes refused", func(q *memQuorum, c *holdfast.Client, links []*drivertest.Faulty) {
		for _, link := range links[:2] {
			link.Next(drivertest.Quarantine, drivertest.Fault{LoseRequest: true, Err: driver.ErrRefused})
		}
		q.wantInit(c, nil, holdfast.ErrRefused, 0)
	})
	onEmptyNodes(t, "closed", func(q *memQuorum, c *holdfast.Client, _ []*drivertest.Faulty) {
		time.AfterFunc(1500*time.Millisecond, func() { _ = c.Close(context.Background()) })
		q.wantInit(c, nil, holdfast.ErrClosed, 0)
		q.wantInit(nil, nil, holdfast.ErrInvalid, 0)
	})
	for name, takeDown := range outages {
		onEmptyNodes(t, name, func(q *memQuorum, c *holdfast.Client, links []*drivertest.Faulty) {
			takeDown(links[0])
			var last holdfast.InitProgress
			q.wantInit(c, &holdfast.InitOptions{Progress: func(p holdfast.InitProgress) { last = p }}, nil, 2)
			if !last.Warning || !strings.Contains(last.Message, "node 1") {
				q.Errorf("last report = %+v, want a warning about node 1", last)
			}
			takeDown(links[1])
			q.wantInit(c, nil, holdfast.ErrNoQuorum, 2)
		})
	}
}

func TestInitNewQuorum(t *testing.T) {
	for name, takeDown := range outages {
		onEmptyNodes(t, name, func(q *memQuorum, c *holdfast.Client, links []*drivertest.Faulty) {
			takeDown(links[2])
			q.wantInit(c, asNew, holdfast.ErrUnavailable, 0)
		})
	}
	onEmptyNodes(t, "one node remembers a grant", func(q *memQuorum, c *holdfast.Client, _ []*drivertest.Faulty) {
		q.wantInit(c, asNew, nil, 3)
		first := q.lock(c, "n", nil)
		q.unlock(first)
		time.Sleep(time.Second)
		q.servers[0].Forget()
		q.servers[1].Forget()
		q.servers[2].Restart()
		q.wantInit(c, asNew, quorum.ErrNotNew, 0)

		q.servers[2].Forget()
		c, _ = q.client(nil)
		q.wantInit(c, asNew, nil, 3)
		next := q.lock(c, "n", nil)
		if next.Token() <= first.Token() {
			q.Errorf("token %d came after %d", next.Token(), first.Token())
		}
		q.unlock(next)
	})
	onEmptyNodes(t, "lost messages and a rerun", func(q *memQuorum, c *holdfast.Client, links []*drivertest.Faulty) {
		links[1].Next(drivertest.Admit, drivertest.Fault{LoseRequest: true}, drivertest.Fault{LoseReply: true})
		q.wantInit(c, asNew, holdfast.ErrUnavailable, 2)
		q.servers[0].Restart()
		q.wantInit(c, asNew, nil, 3)
	})
	onEmptyNodes(t, "restart before the admission", func(q *memQuorum, c *holdfast.Client, links []*drivertest.Faulty) {
		links[2].Next(drivertest.Admit, drivertest.Fault{Before: 2 * time.Second})
		time.AfterFunc(time.Second, q.servers[2].Forget)
		q.wantInit(c, asNew, holdfast.ErrUnavailable, 2)
		q.wantInit(c, asNew, nil, 3)
	})
	onEmptyNodes(t, "grant and restart during the check", func(q *memQuorum, c *holdfast.Client, links []*drivertest.Faulty) {
		links[2].Next(drivertest.Standing, drivertest.Fault{Before: 2 * time.Second})
		var slow sync.WaitGroup
		slow.Go(func() { q.wantInit(c, asNew, quorum.ErrNotNew, 2) })
		time.Sleep(time.Second)
		other, _ := q.client(nil)
		q.wantInit(other, asNew, nil, 3)
		defer q.unlock(q.lock(other, "n", nil))
		synctest.Wait()
		q.servers[2].Forget()
		slow.Wait()
	})
	onEmptyNodes(t, "concurrent", func(q *memQuorum, _ *holdfast.Client, _ []*drivertest.Faulty) {
		var all sync.WaitGroup
		for i := range 10 {
			c, links := q.client(nil)
			for j, link := range links {
				jitter(link, 3*i+j, time.Duration(i+1)*time.Millisecond)
			}
			all.Go(func() { q.wantInit(c, asNew, nil, 3) })
		}
		all.Wait()
	})
	onEmptyNodes(t, "not a quorum", func(q *memQuorum, _ *holdfast.Client, _ []*drivertest.Faulty) {
		c, err := holdfast.New(q.servers[0].Store(), nil)
		if err != nil {
			q.Fatal(err)
		}
		defer c.Close(q.Context())
		q.wantInit(c, asNew, holdfast.ErrInvalid, 0)
		q.wantInit(c, nil, nil, 0)
		defer q.unlock(q.lock(c, "holdfast:doctor", nil)) // as after an interrupted Init
		q.wantInit(c, nil, nil, 0)
	})
}
