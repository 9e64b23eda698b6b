package agent

import (
	"bufio"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// A hijackable is the writer of a response whose connection a handler can take.
type hijackable struct {
	*httptest.ResponseRecorder
	conn net.Conn
}

func (h hijackable) Hijack() (net.Conn, *bufio.ReadWriter, error) {
	return h.conn, bufio.NewReadWriter(bufio.NewReader(h.conn), bufio.NewWriter(h.conn)), nil
}

// A streamer is the client's end of a stream. Its connection has no buffer.
type streamer struct {
	*caller
	conn    net.Conn
	replies *json.Decoder
}

func (r *rig) stream() *streamer {
	near, far := net.Pipe()
	r.Cleanup(func() { near.Close() })
	request := httptest.NewRequest("POST", "/v1/stream", strings.NewReader(`{"program": "app.py", "pid": 1}`))
	request.RemoteAddr = "127.0.0.1:1"
	request.Header = http.Header{"Authorization": {"Bearer " + secret}, "Upgrade": {"holdfast"}}
	go r.handler.ServeHTTP(hijackable{httptest.NewRecorder(), far}, request)
	in := bufio.NewReader(near)
	if reply, err := http.ReadResponse(in, request); err != nil || reply.Body.Close() != nil || reply.StatusCode != 101 {
		r.Fatalf("got %v, %v, want the status 101", reply, err)
	}
	return &streamer{r.caller(1), near, json.NewDecoder(in)}
}

func (s *streamer) write(n int, o operation) {
	_ = json.NewEncoder(s.conn).Encode(line{n, idOf(s.pid), o})
}

// read checks the next reply, which is for the lease with the given ID unless that is 0.
func (s *streamer) read(n, id int, want string) response {
	s.Helper()
	var got struct {
		N, Status int
		ID        string
		Body      response
	}
	if err := s.replies.Decode(&got); err != nil || got.N != n || id != 0 && got.ID != idOf(id) {
		s.Fatalf("got %+v, %v, want the reply to line %d", got, err, n)
	}
	got.Body.status = got.Status
	return s.want(want, got.Body)
}

func (s *streamer) wantEnd() {
	s.Helper()
	if err := s.replies.Decode(new(any)); err != io.EOF {
		s.Errorf("got %v, want the end of the stream", err)
	}
}

func TestWaitingLineDelaysNoOther(t *testing.T) {
	inBubble(t, func(r *rig) {
		s, start := r.stream(), time.Now()
		r.hold(time.Second)
		s.write(1, acquire(1, mutex))
		s.write(2, acquire(2, `{"name": "free"}`))
		s.read(2, 2, "200")
		s.write(3, release(2))
		if s.read(3, 2, "204"); time.Since(start) > 0 {
			t.Errorf("a wait has delayed the other lines by %v", time.Since(start))
		}
		s.read(1, 1, "202")
		s.awaitReady(1)
		s.write(4, acquire(1, mutex))
		s.read(4, 1, "200")
	})
}

func TestEndOfAStreamEndsNoLeaseAndPromisesNone(t *testing.T) {
	inBubble(t, func(r *rig) {
		const own = `{"name": "own"}`
		s := r.stream()
		s.write(1, acquire(1, own))
		first := s.read(1, 1, "200")
		r.hold(freshLimit / 2)
		s.write(2, acquire(2, mutex))
		s.conn.Close()
		time.Sleep(5 * time.Second)
		if live, promised := r.agent.Leases(); live != 1 || promised != 1 {
			t.Errorf("got %d calls and %d promises, want only the first lease", live, promised)
		}
		if again := s.send("200", acquire(1, own))[0]; again.Token != first.Token {
			t.Errorf("a batch got token %d, and the stream %d", again.Token, first.Token)
		}
	})
}

func TestBadLineFailsAlone(t *testing.T) {
	inBubble(t, func(r *rig) {
		s := r.stream()
		start := `{"n": 7, "caller": "` + idOf(1) + `", "id": "` + idOf(1) + `", "op": "acquire", `
		for text, n := range map[string]int{
			"[]": 0, "{": 0, "": 0, start + `"body": {"name": "` + "\xff" + `"}}`: 0,
			start + `"linger": true}`: 7, start + `"body": {"name": 1}}`: 7, `{"n": 7, "op": "release", "id": "` + idOf(1) + `"}`: 7,
		} {
			_, _ = io.WriteString(s.conn, text+"\n")
			s.read(n, 0, "400 invalid")
		}
		s.write(1, acquire(1, mutex))
		s.read(1, 1, "200")
		_, _ = io.WriteString(s.conn, strings.Repeat(" ", maxLineBytes))
		s.read(0, 0, "413 too_large")
		s.wantEnd()
	})
}

func TestCallerThatReadsNoReplyBlocksOnlyItself(t *testing.T) {
	inBubble(t, func(r *rig) {
		s, written := r.stream(), 0
		go func() {
			for ; written < 10*maxOpenLines; written++ {
				s.write(written, operation{Op: "renew", ID: idOf(1)})
			}
		}()
		if synctest.Wait(); written > 2*maxOpenLines {
			t.Errorf("the agent has read %d lines", written)
		}
		other := r.stream()
		other.write(1, acquire(2, mutex))
		other.read(1, 2, "200")
		s.conn.Close()
	})
}

func TestStoppingAgentAnswersTheOpenLinesAndEndsItsStreams(t *testing.T) {
	inBubble(t, func(r *rig) {
		s := r.stream()
		s.write(1, acquire(1, mutex))
		s.read(1, 1, "200")
		s.write(2, acquire(2, mutex))
		synctest.Wait()
		r.agent.Stop()
		s.read(2, 2, "503 stopping")
		s.wantEnd()
		s.send("204", release(1))
	})
}

func TestStreamNeedsTheTokenAndAnUpgrade(t *testing.T) {
	inBubble(t, func(r *rig) {
		r.want("401 unauthorized", r.sendAs("wrong", "POST", "/v1/stream", ""))
		r.want("400 invalid", r.sendAs(secret, "POST", "/v1/stream", ""))
	})
}

func TestStreamProvesItsOriginOnce(t *testing.T) {
	for _, descends := range []bool{false, true} {
		inBubble(t, func(r *rig) {
			proofs := 0
			r.agent.config.IsDescendant = func(pid int, from, _ uint16) bool { proofs++; return descends && pid == 1 && from == 1 }
			s := r.stream()
			for id := 1; id <= 2; id++ {
				s.write(id, acquire(id, `{"name": "k", "kind": "read"}`))
				s.read(id, id, "200")
			}
			if got := r.agent.Promised()[0]; got.OfDescendant != descends || proofs != 1 {
				t.Errorf("got %+v after %d proofs", got, proofs)
			}
			if got := r.agent.Calls()[0]; got.Program != "app.py" || got.PID != 1 {
				t.Errorf("got %+v, want the stream's program", got)
			}
		})
	}
}
