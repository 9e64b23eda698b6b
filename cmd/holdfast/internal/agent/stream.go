package agent

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"net"
	"net/http"
	"runtime"
	"strings"
	"sync"
	"time"
	"unicode/utf8"

	"github.com/holdfast-go/holdfast/internal/record"
)

const (
	streamRoute    = "POST /v1/stream"
	streamProtocol = "holdfast"
	maxLineBytes   = 32 << 10
	maxOpenLines   = 1000
)

var errNoUpgrade = invalid("a stream needs HTTP/1.1 and the header Upgrade: " + streamProtocol + ", which a proxy may drop; use POST /v1/batch instead")

// A streamRequest names the process that opens a stream.
type streamRequest struct {
	Program string `json:"program"`
	PID     int    `json:"pid"`
}

func (streamRequest) check() *problem { return nil }

// A line stands for a batch of one operation that lingers.
type line struct {
	N      int    `json:"n"`
	Caller string `json:"caller"`
	operation
}

func (l *line) check() *problem { return checkID("caller", l.Caller) }

// A lineReply repeats N, because two lines for one lease may be open.
type lineReply struct {
	N int `json:"n"`
	result
}

// A stream is a connection that carries lines of JSON, and their replies in any order. Its end
// ends no lease and no wait.
type stream struct {
	agent  *Agent
	origin origin

	// A line has a place in open until its reply is written, so a caller that does not read blocks only itself.
	open    chan struct{}
	replies chan lineReply
	lines   sync.WaitGroup
}

func (a *Agent) upgrade(w http.ResponseWriter, r *http.Request) {
	var body streamRequest
	p := readBody(r, &body)
	switch {
	case p != nil:
	case !strings.EqualFold(r.Header.Get("Upgrade"), streamProtocol):
		p = errNoUpgrade
	case a.accepting.Err() != nil:
		p = errStopping
	}
	if p != nil {
		reply(w, p.status, p)
		return
	}
	s := &stream{
		agent: a, origin: a.originOf(r, record.Cut(body.Program, record.MaxProgram), process{pid: body.PID}),
		open: make(chan struct{}, maxOpenLines), replies: make(chan lineReply, maxOpenLines),
	}
	conn, buffers, err := http.NewResponseController(w).Hijack()
	if err != nil {
		reply(w, errNoUpgrade.status, errNoUpgrade)
		return
	}
	defer conn.Close()
	_, _ = buffers.WriteString("HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: " + streamProtocol + "\r\n\r\n")
	if buffers.Flush() == nil {
		s.serve(conn, buffers)
	}
}

func (s *stream) serve(conn net.Conn, buffers *bufio.ReadWriter) {
	// The server's shutdown waits only for requests, so the callers of a stopping agent must return to batches.
	stopping := s.agent.accepting
	defer context.AfterFunc(stopping, func() { _ = conn.SetReadDeadline(time.Now()) })()
	connected, disconnect := context.WithCancel(context.Background())
	defer disconnect()
	go func() {
		s.read(connected, buffers.Reader)
		if stopping.Err() == nil {
			disconnect() // Nothing must be promised to a caller that has left.
		}
		s.lines.Wait()
		close(s.replies)
	}()
	s.write(buffers.Writer)
}

func (s *stream) read(ctx context.Context, r *bufio.Reader) {
	in := bufio.NewScanner(r)
	in.Buffer(nil, maxLineBytes)
	for in.Scan() && in.Err() == nil {
		l := new(line)
		p := errNotUTF8
		if text := bytes.TrimSpace(in.Bytes()); utf8.Valid(text) {
			p = decode(text, l)
		}
		s.answer(ctx, l, p)
	}
	if errors.Is(in.Err(), bufio.ErrTooLong) {
		s.answer(ctx, new(line), errTooLarge)
	}
}

// answer performs a line, unless it has a problem already.
func (s *stream) answer(ctx context.Context, l *line, p *problem) {
	s.open <- struct{}{}
	s.lines.Add(1)
	switch {
	case p != nil:
		s.reply(l, resultOf(0, nil, p))
	case s.startAcquire(ctx, l):
	case s.startRelease(ctx, l):
	default:
		go func() {
			s.reply(l, resultOf(s.agent.perform(ctx, &batch{Caller: l.Caller, origin: s.origin}, l.operation, freshLimit)))
		}()
	}
}

// reply never blocks, because replies has room for each open line.
func (s *stream) reply(l *line, r result) {
	r.ID = l.ID
	s.replies <- lineReply{l.N, r}
	s.lines.Done()
}

// write puts the replies that are ready together into one write. It ignores errors, because read
// notices a broken connection.
func (s *stream) write(w *bufio.Writer) {
	out := json.NewEncoder(w)
	for r := range s.replies {
		for more := true; more; r, more = s.nextReady() {
			_ = out.Encode(r)
			<-s.open
		}
		_ = w.Flush()
	}
}

func (s *stream) nextReady() (r lineReply, ok bool) {
	if len(s.open) > 0 {
		runtime.Gosched() // The store answers many lines at once.
	}
	select {
	case r, ok = <-s.replies:
	default:
	}
	return r, ok
}
