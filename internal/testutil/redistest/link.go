package redistest

import (
	"bytes"
	"net"
	"slices"
	"sync"
	"testing"
	"time"
)

// A Link is a network of one wire: clients dial Addr, and what they say goes to
// the target and back, until a lever is pulled. Where a lever takes words, it works
// on connections over which, from now on, a request goes that contains one of
// them; without words it works on all, new ones too. One lever holds for
// each direction; the last one counts. All methods may be called at any time.
//
// Requests are seen whole, however they are cut into packets, and as they are on
// the wire; those of a client that speaks TLS are seen as the bytes that come.
//
// Unlike a dead network, a link whose bytes are dropped still accepts
// connections; Refuse ends that. If the target refuses, a client sees a
// connection that is reset at once.
type Link struct {
	tb     testing.TB
	target string
	addr   string

	mu       sync.Mutex // protects all below
	changed  *sync.Cond // whatever may end somebody's waiting
	listener net.Listener
	closed   bool // the test is over
	delay    time.Duration
	requests lever
	replies  lever
	wires    map[*wire]bool
	seen     []*request // since Record
	lost     []string   // likewise, of what servers said
	goes     sync.WaitGroup
}

type lever struct {
	mode  mode
	words []string
}

type mode int

const (
	pass mode = iota
	hold
	drop
)

// catches reports whether the lever works on the connection of a request.
func (v *lever) catches(text []byte) bool {
	return len(v.words) == 0 || slices.ContainsFunc(v.words, func(word string) bool {
		return bytes.Contains(text, []byte(word))
	})
}

// NewLink starts a link to a TCP address. It ends with the test.
func NewLink(tb testing.TB, target string) *Link {
	tb.Helper()
	l := &Link{tb: tb, target: target, addr: "127.0.0.1:0", wires: map[*wire]bool{}}
	l.changed = sync.NewCond(&l.mu)
	for range 20 {
		if addr, err := freeAddr(); err == nil {
			l.addr = addr
		}
		if l.listen() == nil {
			break
		}
	}
	if l.listener == nil {
		tb.Fatalf("redistest: no port for a link")
	}
	tb.Cleanup(func() {
		l.Refuse()
		l.pull(func() { l.closed = true })
		l.Reset()
		l.goes.Wait()
		leaveAddr(l.addr)
	})
	return l
}

// Addr is what clients dial.
func (l *Link) Addr() string { return l.addr }

// Connections returns how many connections there are.
func (l *Link) Connections() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.wires)
}

// Delay makes everything that arrives take as long, in each direction.
func (l *Link) Delay(d time.Duration) { l.pull(func() { l.delay = d }) }

// DropRequests swallows what clients say, their closing too.
func (l *Link) DropRequests(words ...string) { l.pull(func() { l.setRequests(drop, words) }) }

// DropReplies swallows what the server says. It has executed the requests.
func (l *Link) DropReplies(words ...string) { l.pull(func() { l.setReplies(drop, words) }) }

// HoldRequests withholds what clients say until Let.
func (l *Link) HoldRequests(words ...string) { l.pull(func() { l.setRequests(hold, words) }) }

// HoldReplies withholds what the server says until Let.
func (l *Link) HoldReplies(words ...string) { l.pull(func() { l.setReplies(hold, words) }) }

// Let delivers what was withheld, in each connection's order, even if its client
// has gone, and withholds and drops no more.
func (l *Link) Let() {
	l.pull(func() {
		l.setRequests(pass, nil)
		l.setReplies(pass, nil)
	})
}

// Heal makes the link a plain one. Connections that have lost bytes are reset,
// for TCP never goes on behind a gap.
func (l *Link) Heal() {
	l.Accept()
	l.Let()
	l.pull(func() {
		l.delay = 0
		for w := range l.wires {
			if w.requests.lost || w.replies.lost {
				w.reset()
			}
		}
	})
}

// Reset breaks all connections, so that both ends see it.
func (l *Link) Reset() {
	l.pull(func() {
		for w := range l.wires {
			w.reset()
		}
	})
}

// Refuse refuses new connections.
func (l *Link) Refuse() {
	l.pull(func() {
		if l.listener != nil {
			l.listener.Close()
			l.listener = nil
		}
	})
}

// Accept takes new connections again.
func (l *Link) Accept() {
	l.tb.Helper()
	if err := l.listen(); err != nil {
		l.tb.Fatal(err)
	}
}

func (l *Link) pull(change func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	change()
	l.changed.Broadcast()
}

// wake looks again, when d has passed, whether anybody's waiting is over.
func (l *Link) wake(d time.Duration) *time.Timer {
	return time.AfterFunc(d, func() { l.pull(func() {}) })
}

func (l *Link) setRequests(m mode, words []string) {
	l.requests = lever{m, words}
	for w := range l.wires {
		w.requests.caught = len(words) == 0
	}
}

func (l *Link) setReplies(m mode, words []string) {
	l.replies = lever{m, words}
	for w := range l.wires {
		w.replies.caught = len(words) == 0
	}
}

func (l *Link) listen() (err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.listener != nil {
		return nil
	}
	listener, err := net.Listen("tcp", l.addr)
	if err != nil {
		return err
	}
	l.listener = listener
	l.goes.Go(func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			l.goes.Go(func() { l.connect(client.(*net.TCPConn)) })
		}
	})
	return nil
}
