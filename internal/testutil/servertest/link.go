package servertest

import (
	"bufio"
	"bytes"
	"crypto/tls"
	"net"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil"
)

// A Link is a TCP proxy that injects network faults. Clients dial Addr, and the
// link forwards their traffic to the target. Its methods are safe for concurrent
// use.
//
// The Drop and Hold methods set a fault for one direction, replacing that
// direction's previous fault. Without patterns, the fault applies to all current
// and future connections. With patterns, it applies to a connection from the
// next request that contains one of them as a substring.
//
// Without a [Framing], a request is the result of one read. On loopback, that
// contains a client's small writes whole. Patterns cannot match TLS traffic.
//
// A link that drops traffic still accepts connections unless Refuse is called.
// If the target refuses a connection, the link resets the client's connection.
type Link struct {
	tb      testing.TB
	addr    string
	framing Framing

	mu           sync.Mutex // guards the fields below
	changed      *sync.Cond // broadcast on every state change
	target       string
	tls          *tls.Config // see ServeTLS
	listener     net.Listener
	closed       bool // the test has ended
	delay        time.Duration
	service      time.Duration // see Throttle
	busyUntil    time.Time     // when the latest request has had that time
	requestFault fault
	replyFault   fault
	conns        map[*linkConn]bool
	history      []*request // requests received since ClearHistory
	dropped      []string   // replies dropped since ClearHistory
	bytes        int64      // received from either side
	wg           sync.WaitGroup
}

type fault struct {
	mode     faultMode
	patterns []string
}

type faultMode int

const (
	modeForward faultMode = iota
	modeHold
	modeDrop
)

// matches reports whether a request activates the fault on its connection.
func (f *fault) matches(text []byte) bool {
	return len(f.patterns) == 0 || slices.ContainsFunc(f.patterns, func(pattern string) bool {
		return bytes.Contains(text, []byte(pattern))
	})
}

// NewLink starts a proxy for a TCP address. It is closed when the test ends.
func NewLink(tb testing.TB, target string) *Link {
	tb.Helper()
	return NewFramedLink(tb, target, Framing{})
}

// A Framing splits a client's data into requests.
type Framing struct {
	First byte                                // only connections that begin with this byte are split
	Read  func(*bufio.Reader) ([]byte, error) // reads one request
}

// NewFramedLink is like [NewLink] for a known protocol.
func NewFramedLink(tb testing.TB, target string, framing Framing) *Link {
	tb.Helper()
	l := &Link{tb: tb, framing: framing, target: target, addr: "127.0.0.1:0", conns: map[*linkConn]bool{}}
	l.changed = sync.NewCond(&l.mu)
	for range 20 {
		if addr, err := ReserveAddr(); err == nil {
			l.addr = addr
		}
		if l.listen() == nil {
			break
		}
	}
	if l.listener == nil {
		tb.Fatalf("servertest: no free port for a link")
	}
	tb.Cleanup(func() {
		l.close()
		ReleaseAddr(l.addr)
	})
	return l
}

// NewLinkAt is like NewLink for a given loopback address. It skips the test on a system that
// has only 127.0.0.1.
func NewLinkAt(tb testing.TB, addr, target string) *Link {
	tb.Helper()
	l := &Link{tb: tb, target: target, addr: addr, conns: map[*linkConn]bool{}}
	l.changed = sync.NewCond(&l.mu)
	checkListen(tb, l.listen())
	tb.Cleanup(l.close)
	return l
}

func (l *Link) close() {
	l.Refuse()
	l.update(func() { l.closed = true })
	l.Reset()
	l.wg.Wait()
}

// Addr returns the address that clients dial.
func (l *Link) Addr() string { return l.addr }

// URL returns a URL of the target with the link's address as its host.
func (l *Link) URL(direct string) string {
	l.tb.Helper()
	return WithAddr(l.tb, direct, l.addr)
}

// Redirect sends new connections to another target and leaves the open ones alone, as a
// changed DNS name does.
func (l *Link) Redirect(target string) { l.update(func() { l.target = target }) }

// ServeTLS makes the link expect TLS on new connections. It forwards their plain text, so
// patterns match it.
func (l *Link) ServeTLS(c Certificates) {
	l.tb.Helper()
	config, err := c.TLSConfig()
	Check(l.tb, err)
	l.update(func() { l.tls = config })
}

// DialTarget connects to the target directly.
func (l *Link) DialTarget() (net.Conn, error) {
	l.mu.Lock()
	target := l.target
	l.mu.Unlock()
	return net.DialTimeout("tcp", target, testutil.Timeout)
}

// Connections returns the number of open connections.
func (l *Link) Connections() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.conns)
}

// Delay sets the latency that the link adds in each direction.
func (l *Link) Delay(d time.Duration) { l.update(func() { l.delay = d }) }

// Throttle passes at most perSecond requests a second, in the order of their arrival on any
// connection, as a slow server does. Without a Framing, one read may contain many requests,
// so each started kilobyte counts as one.
func (l *Link) Throttle(perSecond int) {
	l.update(func() { l.service = time.Second / time.Duration(perSecond) })
}

// throttle returns when a request of the given size has had its turn. The caller holds l.mu.
func (l *Link) throttle(size int) time.Time {
	cost := l.service
	if l.framing.Read == nil {
		cost *= time.Duration(1 + size/1024)
	}
	l.busyUntil = time.Now().Add(max(0, time.Until(l.busyUntil)) + cost)
	return l.busyUntil
}

// DropRequests discards data from clients. It also hides from the server that a
// client has closed its connection.
func (l *Link) DropRequests(patterns ...string) {
	l.update(func() { l.setRequestFault(modeDrop, patterns) })
}

// DropReplies discards data from the server, which still executes the requests.
func (l *Link) DropReplies(patterns ...string) {
	l.update(func() { l.setReplyFault(modeDrop, patterns) })
}

// HoldRequests buffers data from clients until Resume is called.
func (l *Link) HoldRequests(patterns ...string) {
	l.update(func() { l.setRequestFault(modeHold, patterns) })
}

// HoldReplies buffers data from the server until Resume is called.
func (l *Link) HoldReplies(patterns ...string) {
	l.update(func() { l.setReplyFault(modeHold, patterns) })
}

// Stall holds the requests for longer than any default timeout of a client.
func (l *Link) Stall() {
	l.HoldRequests()
	timer := time.AfterFunc(7*time.Second, l.Resume)
	l.tb.Cleanup(func() { timer.Stop() })
}

// Resume clears the Drop and Hold faults and delivers each connection's buffered
// data in order, even if the client has disconnected. A stream that has already
// lost data stays blocked; see Heal.
func (l *Link) Resume() {
	l.update(func() {
		l.setRequestFault(modeForward, nil)
		l.setReplyFault(modeForward, nil)
	})
}

// Heal clears all faults. It resets connections that have lost data, because a
// TCP stream cannot continue after a gap.
func (l *Link) Heal() {
	l.Accept()
	l.Resume()
	l.update(func() {
		l.delay, l.service = 0, 0
		for lc := range l.conns {
			if lc.requests.lost || lc.replies.lost {
				lc.reset()
			}
		}
	})
}

// Forget discards all further data of the present connections, as a firewall does that has lost
// its state. New connections work.
func (l *Link) Forget() {
	l.update(func() {
		for lc := range l.conns {
			lc.requests.lost, lc.replies.lost = true, true
		}
	})
}

// Reset resets all connections at both ends.
func (l *Link) Reset() {
	l.update(func() {
		for lc := range l.conns {
			lc.reset()
		}
	})
}

// HangUp closes all connections in an orderly way, as a server does with idle ones.
func (l *Link) HangUp() {
	l.update(func() {
		for lc := range l.conns {
			lc.client.Close()
			lc.reset()
		}
	})
}

// Refuse closes the listener. Existing connections stay open.
func (l *Link) Refuse() {
	l.update(func() {
		if l.listener != nil {
			l.listener.Close()
			l.listener = nil
		}
	})
}

// Accept undoes Refuse.
func (l *Link) Accept() {
	l.tb.Helper()
	if err := l.listen(); err != nil {
		l.tb.Fatal(err)
	}
}

func (l *Link) update(change func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	change()
	l.changed.Broadcast()
}

// wakeAfter wakes the goroutines that wait on l.changed after d.
func (l *Link) wakeAfter(d time.Duration) *time.Timer {
	return time.AfterFunc(d, func() { l.update(func() {}) })
}

func (l *Link) setRequestFault(m faultMode, patterns []string) {
	l.requestFault = fault{m, patterns}
	for lc := range l.conns {
		lc.requests.affected = len(patterns) == 0
	}
}

func (l *Link) setReplyFault(m faultMode, patterns []string) {
	l.replyFault = fault{m, patterns}
	for lc := range l.conns {
		lc.replies.affected = len(patterns) == 0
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
	l.wg.Go(func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			l.wg.Go(func() { l.serve(client.(*net.TCPConn)) })
		}
	})
	return nil
}
