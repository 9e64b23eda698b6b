package redistest

import (
	"bufio"
	"io"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil"
)

// A wire is one connection of a link. The link's mutex protects it.
type wire struct {
	link              *Link
	client, server    *net.TCPConn
	requests, replies stream
	unanswered        []*request // delivered
	over              bool
}

// A stream is one direction.
type stream struct {
	lever  *lever
	caught bool // the lever works on it
	lost   bool // bytes of it were dropped: none may follow
	ended  bool // its end has been delivered, or dropped
	queue  []chunk
}

type chunk struct {
	request *request // of a client
	bytes   []byte   // none: the end
	arrived time.Time
}

// connect carries one connection until it is over.
func (l *Link) connect(client *net.TCPConn) {
	nc, err := net.DialTimeout("tcp", l.target, testutil.Timeout)
	if err != nil {
		_ = client.SetLinger(0)
		client.Close()
		return
	}
	w := &wire{link: l, client: client, server: nc.(*net.TCPConn)}
	l.mu.Lock()
	w.requests = stream{lever: &l.requests, caught: l.requests.catches(nil)}
	w.replies = stream{lever: &l.replies, caught: l.replies.catches(nil)}
	l.wires[w] = true
	if l.closed {
		w.reset()
	}
	l.mu.Unlock()

	var both sync.WaitGroup
	both.Go(func() { w.hear(client, true) })
	both.Go(func() { w.hear(w.server, false) })
	both.Go(func() { w.deliver(&w.requests, w.server) })
	both.Go(func() { w.deliver(&w.replies, client) })
	both.Wait()
}

// reset ends both connections with a RST.
func (w *wire) reset() {
	w.over = true
	delete(w.link.wires, w)
	for _, c := range []*net.TCPConn{w.client, w.server} {
		_ = c.SetLinger(0)
		c.Close()
	}
	w.link.changed.Broadcast()
}

// hear takes what arrives from one side.
func (w *wire) hear(from net.Conn, client bool) {
	r := bufio.NewReaderSize(from, 1<<16)
	read := readAvailable
	if first, err := r.Peek(1); client && err == nil && first[0] == '*' {
		read = readRequest
	}
	for {
		text, err := read(r)
		w.link.mu.Lock()
		if len(text) > 0 {
			w.arrive(text, client)
		}
		if err != nil {
			w.arrive(nil, client)
		}
		w.link.changed.Broadcast()
		w.link.mu.Unlock()
		if err != nil {
			return
		}
	}
}

func (w *wire) arrive(text []byte, client bool) {
	s, c := &w.replies, chunk{bytes: text, arrived: time.Now()}
	if client {
		s = &w.requests
		w.requests.caught = w.requests.caught || w.requests.lever.catches(text)
		w.replies.caught = w.replies.caught || w.replies.lever.catches(text)
	}
	if client && text != nil {
		c.request = &request{text: string(text)}
		w.link.seen = append(w.link.seen, c.request)
	}
	if !client {
		for _, r := range w.unanswered {
			r.answered = true
		}
		w.unanswered = nil
	}
	s.lost = s.lost || s.caught && s.lever.mode == drop
	if s.lost && !client {
		w.link.lost = append(w.link.lost, string(text))
	}
	switch {
	case !s.lost:
		s.queue = append(s.queue, c)
	case c.bytes == nil:
		w.end(s)
	}
}

// end says that a direction has nothing more to carry.
func (w *wire) end(s *stream) {
	s.ended = true
	if w.requests.ended && w.replies.ended {
		w.reset()
	}
}

// deliver passes on what is due, until the end.
func (w *wire) deliver(s *stream, to *net.TCPConn) {
	l := w.link
	l.mu.Lock()
	defer l.mu.Unlock()
	for {
		c, due := s.next(l.delay)
		switch {
		case w.over:
			return
		case due < 0:
			l.changed.Wait()
			continue
		case due > 0:
			wake := l.wake(due)
			l.changed.Wait()
			wake.Stop()
			continue
		}
		s.queue = s.queue[1:]
		if c.request != nil {
			w.unanswered = append(w.unanswered, c.request)
		}
		if c.bytes == nil {
			_ = to.CloseWrite()
			w.end(s)
			return
		}
		l.mu.Unlock()
		_, err := to.Write(c.bytes)
		l.mu.Lock()
		if err != nil {
			w.reset()
		}
	}
}

// next returns the chunk at the head and in how long it is due: never, if negative.
func (s *stream) next(delay time.Duration) (chunk, time.Duration) {
	if len(s.queue) == 0 || s.caught && s.lever.mode == hold {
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

// readRequest reads one command as clients send it: *2, $3, get, $1, k.
func readRequest(r *bufio.Reader) (text []byte, err error) {
	number := func() int {
		line, failed := r.ReadString('\n')
		err = failed
		text = append(text, line...)
		n, _ := strconv.Atoi(strings.Trim(line, "*$\r\n"))
		return n
	}
	for range number() {
		n := number() + len("\r\n")
		if err != nil {
			break
		}
		start := len(text)
		text = slices.Grow(text, n)[:start+n]
		n, err = io.ReadFull(r, text[start:])
		text = text[:start+n]
	}
	return text, err
}
