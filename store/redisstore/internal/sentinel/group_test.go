package sentinel

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast/internal/backoff"
)

const timeout = 3 * time.Second

// A group is three imitated sentinels, s1 to s3, whose master "m" is a:1. The host name-s1 leads to s1 too.
type group struct {
	*testing.T
	master *Master
	moves  atomic.Int64

	mu        sync.Mutex // guards the sentinels
	sentinels map[string]*fake
}

type fake struct {
	host, id, master string
	epoch            int64
	failingOver      bool
	refuses, down    bool
	failure          error // of each attempt to listen
	delay            time.Duration

	attempts    int
	subscribers map[chan [2]string]bool
}

func inGroup(t *testing.T, test func(*group)) {
	synctest.Test(t, func(t *testing.T) {
		g := &group{T: t, sentinels: map[string]*fake{}}
		g.add("s1")
		g.add("s2")
		g.add("s3")
		test(g)
	})
}

func (g *group) add(host string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.sentinels[host] = &fake{host: host, id: "id-" + host, master: "a:1", subscribers: map[chan [2]string]bool{}}
}

// start creates the Master, and open also waits until it admits requests.
func (g *group) start(hosts ...string) {
	config := Config{Name: "m", Timeout: timeout, Connect: func(addr string) Client { return fakeClient{g, addr} }}
	config.Dial = func(_ context.Context, _, addr string) (net.Conn, error) { return nil, errors.New(addr) }
	for _, host := range hosts {
		config.Addrs = append(config.Addrs, host+":1")
	}
	g.master = New(config)
	g.master.OnMove = func() { g.moves.Add(1) }
	g.Cleanup(g.master.Close)
}

func (g *group) open(hosts ...string) {
	g.start(hosts...)
	if _, err := g.master.Await(g.Context()); err != nil {
		g.Fatal(err)
	}
	synctest.Wait()
}

func (g *group) change(host string, f func(*fake)) {
	g.mu.Lock()
	defer g.mu.Unlock()
	f(g.sentinels[host])
}

func (g *group) changeAll(f func(*fake)) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, s := range g.sentinels {
		f(s)
	}
}

func (g *group) announce(host, channel, text string) {
	g.change(host, func(s *fake) {
		for subscriber := range s.subscribers {
			subscriber <- [2]string{channel, text}
		}
	})
	synctest.Wait()
}

func (g *group) tryFailover(host, master string) {
	g.change(host, func(s *fake) { s.failingOver = true })
	g.announce(host, tryFailover, "master m "+master+" 1")
}

func (g *group) promote(host, from, to string) {
	g.change(host, func(s *fake) { s.master, s.epoch, s.failingOver = to+":1", s.epoch+1, false })
	g.announce(host, promoted, fmt.Sprintf("slave %s:1 %[1]s 1 @ m %s 1", to, from))
}

// restart ends the subscriptions of a sentinel, and gives the client time to subscribe again.
func (g *group) restart(host string) {
	g.announce(host, "", "")
	time.Sleep(time.Second)
}

func (g *group) await() (moves uint64, err error) {
	synctest.Wait()
	ctx, cancel := context.WithCancel(g.Context())
	cancel()
	return g.master.Await(ctx)
}

func (g *group) wantPaused(want bool) {
	g.Helper()
	if _, err := g.await(); (err != nil) != want {
		g.Errorf("Await: %v, want a pause: %v", err, want)
	}
}

// wantMaster checks that requests go to the given host, after that many moves.
func (g *group) wantMaster(host string, moves uint64) {
	g.Helper()
	synctest.Wait()
	if _, dialed := g.master.Dial(g.Context(), "tcp", ""); dialed.Error() != host+":1" {
		g.Errorf("dialed %v, want %s:1", dialed, host)
	}
	if got, err := g.await(); err != nil || got != moves || g.moves.Load() != int64(moves) {
		g.Errorf("Await = %d, %v after %d calls of OnMove, want %d", got, err, g.moves.Load(), moves)
	}
}

type fakeClient struct {
	g    *group
	addr string
}

func (c fakeClient) Addr() string { return c.addr }

func (c fakeClient) Close() {}

func (c fakeClient) CheckQuorum(context.Context) (string, error) { return "", errors.ErrUnsupported }

func (c fakeClient) Ask(ctx context.Context) (Report, error) { return c.report(ctx, func(*fake) {}) }

func (c fakeClient) host() string {
	return strings.TrimPrefix(strings.TrimSuffix(c.addr, ":1"), "name-")
}

func (c fakeClient) report(ctx context.Context, atomically func(*fake)) (r Report, err error) {
	var delay time.Duration
	c.g.change(c.host(), func(s *fake) { delay = s.delay })
	if backoff.Sleep(ctx, delay); ctx.Err() != nil {
		return r, ctx.Err()
	}
	c.g.change(c.host(), func(s *fake) {
		if s.down {
			err = net.ErrClosed
			return
		}
		r = Report{Master: s.master, Epoch: s.epoch, FailingOver: s.failingOver, ID: s.id}
		for _, other := range c.g.sentinels {
			if other != s && !other.down {
				r.Peers = append(r.Peers, Peer{other.id, other.host + ":1"})
			}
		}
		atomically(s)
	})
	return r, err
}

func (c fakeClient) Listen(ctx context.Context, begin func(Report), message func(channel, text string)) error {
	messages, refused := make(chan [2]string, 1), false
	var failure error
	if c.g.change(c.host(), func(s *fake) { s.attempts, failure = s.attempts+1, s.failure }); failure != nil {
		return failure
	}
	defer c.g.change(c.host(), func(s *fake) { delete(s.subscribers, messages) })
	r, err := c.report(ctx, func(s *fake) { s.subscribers[messages], refused = true, s.refuses })
	if err != nil {
		return err
	}
	if refused {
		r.Refused = channels
		begin(r)
		return errChannelsRefused
	}
	for begin(r); ; {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case m := <-messages:
			if m[0] == "" {
				return net.ErrClosed
			}
			message(m[0], m[1])
		}
	}
}
