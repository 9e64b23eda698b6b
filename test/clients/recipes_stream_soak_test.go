//go:build soak && unix

package clients

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

var (
	streamPrograms = []string{"go", "python", "wsgi", "node"}

	// streamForms has the start of the path for each way in which a program streams an answer.
	streamForms = map[string][]string{"go": {""}, "python": {"", "/middleware"}, "wsgi": {""}, "node": {"", "/response"}}

	endlessLock = fmt.Sprint("lock:chat:", endlessChat)
)

// soonerThanExpiry is a wait that only a release can end in time.
const soonerThanExpiry = 10 * time.Second

func TestRecipeForAStreamFreesItsLock(t *testing.T) {
	eachRecipeService(t, streamPrograms, func(s *recipeService, program string) {
		s.startReplicas(program, func() string { return s.url })
		if program != "go" { // A handler has no response that it could leave unsent.
			s.wantEach(map[string]string{"/unsent": "done"})
			time.Sleep(time.Second)
			s.wantFreeChat("after an unsent response", soonerThanExpiry)
		}
		for _, form := range streamForms[program] {
			s.leaveAnswer(form, 0)
			s.leaveAnswer(form, 2*time.Second) // The server's write is blocked by then.
			s.leaveBeforeAnswer(form)
			s.stallAnswer(form)
		}
		s.wantNoWarning()
	})
}

func (s *recipeService) requestEndlessAnswer(form string) net.Conn {
	conn, err := net.Dial("tcp", s.addrs[0])
	servertest.Check(s, err)
	s.Cleanup(func() { conn.Close() })
	servertest.Check(s, conn.SetDeadline(time.Now().Add(2*testutil.Timeout)))
	_, err = fmt.Fprintf(conn, "POST %s/chats/%d HTTP/1.1\r\nHost: localhost\r\nContent-Length: 0\r\n\r\n", form, endlessChat)
	servertest.Check(s, err)
	return conn
}

// readFirstPart returns the rest of the answer.
func (s *recipeService) readFirstPart(conn net.Conn) io.Reader {
	reply, err := http.ReadResponse(bufio.NewReader(conn), nil)
	servertest.Check(s, err)
	first, err := io.ReadAll(io.LimitReader(reply.Body, 5))
	if string(first) != "hello" {
		s.Fatalf("the answer begins with %q, %v", first, err)
	}
	return reply.Body
}

func (s *recipeService) wantFreeChat(when string, wait time.Duration) {
	start := time.Now()
	lease, err := s.locks.Mutex(endlessLock, &holdfast.MutexOptions{Wait: wait}).Lock(s.Context())
	if err != nil {
		s.Fatalf("%s: %v", when, err)
	}
	s.Logf("%s, the lock was free in %v", when, time.Since(start).Round(time.Millisecond))
	servertest.Check(s, lease.Unlock())
}

func (s *recipeService) leaveAnswer(form string, after time.Duration) {
	b := s.newBackend()
	conn := s.requestEndlessAnswer(form)
	s.readFirstPart(conn)
	time.Sleep(after)
	if _, err := s.locks.Mutex(endlessLock, nil).TryLock(s.Context()); !errors.Is(err, holdfast.ErrHeld) {
		s.Fatalf("during the answer at %s/chats, TryLock returned %v", form, err)
	}
	conn.Close()
	testutil.Eventually(s, "the answer has ended", func() bool { return b.closed.Load() > 0 })
	if b.closedLate.Load() > 0 {
		s.Errorf("the answer at %s/chats has ended after the release", form)
	}
	s.wantFreeChat("after the reader had left "+form+"/chats", soonerThanExpiry)
}

func (s *recipeService) leaveBeforeAnswer(form string) {
	lease, err := s.locks.Mutex(endlessLock, nil).Lock(s.Context())
	servertest.Check(s, err)
	waiting := func() bool {
		waiters, _ := s.locks.Waiters(s.Context(), endlessLock)
		return len(waiters) > 0
	}
	conn := s.requestEndlessAnswer(form)
	testutil.Eventually(s, "the request waits", waiting)
	conn.Close()
	time.Sleep(200 * time.Millisecond) // lets the server notice
	servertest.Check(s, lease.Unlock())
	testutil.Eventually(s, "the request has stopped waiting", func() bool { return !waiting() })
	s.wantFreeChat("after a waiter had left "+form+"/chats", soonerThanExpiry)
}

func (s *recipeService) stallAnswer(form string) {
	b := s.newBackend()
	rest := s.readFirstPart(s.requestEndlessAnswer(form + "/brief"))
	s.wantFreeChat("with a stalled reader of "+form+"/chats", testutil.Timeout)
	want := io.ErrUnexpectedEOF
	if form == "/middleware" { // Starlette's middleware completes a response before it raises the stream's error.
		want = nil
	}
	if _, err := io.Copy(io.Discard, rest); !errors.Is(err, want) {
		s.Errorf("the answer at %s/chats has ended with %v, want %v", form, err, want)
	}
	testutil.Eventually(s, "the answer has ended", func() bool { return b.closed.Load() > 0 })
}
