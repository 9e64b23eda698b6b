package servertest

import (
	"bufio"
	"crypto/tls"
	"net"
	"sync"
	"time"
)

// A linkConn is one proxied connection. It is guarded by Link.mu.
type linkConn struct {
	link              *Link
	client, server    *net.TCPConn
	requests, replies stream
	pending           []*request // delivered to the server and awaiting a reply
	closed            bool
}

// A stream is one direction of a linkConn.
type stream struct {
	fault    *fault
	affected bool // the fault applies to this stream
	lost     bool // data was dropped, so all later data must be dropped too
	ended    bool // EOF was delivered or dropped
	queue    []chunk
}

type chunk struct {
	request *request // nil for data from the server
	bytes   []byte   // nil means EOF
	arrived time.Time
}

type halfCloser interface {
	net.Conn
	CloseWrite() error
}

// serve proxies one connection until it is closed.
func (l *Link) serve(client *net.TCPConn) {
	nc, err := l.DialTarget()
	if err != nil {
		_ = client.SetLinger(0)
		client.Close()
		return
	}
	lc := &linkConn{link: l, client: client, server: nc.(*net.TCPConn)}
	l.mu.Lock()
	lc.requests = stream{fault: &l.requestFault, affected: l.requestFault.matches(nil)}
	lc.replies = stream{fault: &l.replyFault, affected: l.replyFault.matches(nil)}
	var front halfCloser = client
	if l.tls != nil {
		front = tls.Server(client, l.tls)
	}
	l.conns[lc] = true
	if l.closed {
		lc.reset()
	}
	l.mu.Unlock()

	var wg sync.WaitGroup
	wg.Go(func() { lc.readLoop(front, true) })
	wg.Go(func() { lc.readLoop(lc.server, false) })
	wg.Go(func() { lc.writeLoop(&lc.requests, lc.server) })
	wg.Go(func() { lc.writeLoop(&lc.replies, front) })
	wg.Wait()
}

// reset closes both sockets with a TCP RST.
func (lc *linkConn) reset() {
	lc.closed = true
	delete(lc.link.conns, lc)
	for _, c := range []*net.TCPConn{lc.client, lc.server} {
		_ = c.SetLinger(0)
		c.Close()
	}
	lc.link.changed.Broadcast()
}

// readLoop queues the data that arrives from one side.
func (lc *linkConn) readLoop(from net.Conn, fromClient bool) {
	r := bufio.NewReaderSize(from, 1<<16)
	read := readAvailable
	if f := lc.link.framing; fromClient && f.Read != nil {
		if first, err := r.Peek(1); err == nil && first[0] == f.First {
			read = f.Read
		}
	}
	for {
		text, err := read(r)
		lc.link.mu.Lock()
		if len(text) > 0 {
			lc.enqueue(text, fromClient)
		}
		if err != nil {
			lc.enqueue(nil, fromClient)
		}
		lc.link.changed.Broadcast()
		lc.link.mu.Unlock()
		if err != nil {
			return
		}
	}
}

func (lc *linkConn) enqueue(text []byte, fromClient bool) {
	lc.link.bytes += int64(len(text))
	s, c := &lc.replies, chunk{bytes: text, arrived: time.Now()}
	if fromClient {
		s = &lc.requests
		lc.requests.affected = lc.requests.affected || lc.requests.fault.matches(text)
		lc.replies.affected = lc.replies.affected || lc.replies.fault.matches(text)
	}
	if fromClient && text != nil {
		c.request = &request{text: string(text)}
		lc.link.history = append(lc.link.history, c.request)
		if lc.link.service > 0 {
			c.arrived = lc.link.throttle(len(text))
		}
	}
	if !fromClient {
		for _, r := range lc.pending {
			r.replied = true
		}
		lc.pending = nil
	}
	s.lost = s.lost || s.affected && s.fault.mode == modeDrop
	if s.lost && !fromClient && text != nil && !lc.closed { // the end of a reset connection is not a reply
		lc.link.dropped = append(lc.link.dropped, string(text))
	}
	switch {
	case !s.lost:
		s.queue = append(s.queue, c)
	case c.bytes == nil:
		lc.end(s)
	}
}

// end marks s as finished and closes the connection once both streams are.
func (lc *linkConn) end(s *stream) {
	s.ended = true
	if lc.requests.ended && lc.replies.ended {
		lc.reset()
	}
}

// writeLoop forwards the chunks of s as they become due, until EOF or a reset.
func (lc *linkConn) writeLoop(s *stream, to halfCloser) {
	l := lc.link
	l.mu.Lock()
	defer l.mu.Unlock()
	for {
		c, due := s.next(l.delay)
		switch {
		case lc.closed:
			return
		case due < 0:
			l.changed.Wait()
			continue
		case due > 0:
			timer := l.wakeAfter(due)
			l.changed.Wait()
			timer.Stop()
			continue
		}
		s.queue = s.queue[1:]
		if c.request != nil {
			lc.pending = append(lc.pending, c.request)
		}
		if c.bytes == nil {
			_ = to.CloseWrite()
			lc.end(s)
			return
		}
		l.mu.Unlock()
		_, err := to.Write(c.bytes)
		l.mu.Lock()
		if err != nil {
			lc.reset()
		}
	}
}

// next returns the first queued chunk and the time until it is due. The time is
// negative if the queue is empty or the stream is on hold.
func (s *stream) next(delay time.Duration) (chunk, time.Duration) {
	if len(s.queue) == 0 || s.affected && s.fault.mode == modeHold {
		return chunk{}, -1
	}
	c := s.queue[0]
	return c, max(0, time.Until(c.arrived.Add(delay)))
}

func readAvailable(r *bufio.Reader) ([]byte, error) {
	if _, err := r.Peek(1); err != nil {
		return nil, err
	}
	b := make([]byte, r.Buffered())
	_, err := r.Read(b)
	return b, err
}
