//go:build soak && unix

package promises

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/worker"
)

func init() { worker.Register("poll", pollUntilLost) }

// pollUntilLost polls a lease in a tight loop. For each way of polling, it returns the start time
// of the last poll that reported the lock as held, and then the token and whether the cause is ErrLost.
func pollUntilLost(w *worker.Worker, args []string) string {
	l := w.Leases[args[0]]
	fmt.Println("polling")
	ctx := l.Context()
	last := map[string]int64{}
	poll := func(method string, held func() bool) bool {
		began := monotonic()
		if !held() {
			return false
		}
		last[method] = began
		return true
	}
	for allHeld := true; allHeld; {
		allHeld = poll("Err", func() bool { return ctx.Err() == nil })
		allHeld = poll("Check", func() bool { return l.Check() == nil }) && allHeld
		allHeld = poll("Cause", func() bool { return context.Cause(ctx) == nil }) && allHeld
	}
	return fmt.Sprint(last["Err"], last["Check"], last["Cause"], l.Token(), errors.Is(context.Cause(ctx), holdfast.ErrLost))
}

// A holder is stopped past its deadline while a second holder acquires the lock.
// After it resumes, it must never report the lock as held, whatever GOMAXPROCS
// is. The second holder must keep the lock, and a fenced resource must reject
// the stale write.
func TestStoppedHolder(t *testing.T) {
	inRealTime(t, alone, "", func(s *site) {
		for batch, procs := range []int{1, 1, 2, 2} {
			holders := make([]*worker.Process, 25)
			for i := range holders { // A holder spins until it is stopped, so start one at a time.
				h := worker.Start(s, s.URL, "env", fmt.Sprint("GOMAXPROCS=", procs))
				h.Want("ok", "lock k:%d:%d 6s", batch, i) // leaves time to stop it before its first renewal
				h.Want("polling", "poll k:%d:%d", batch, i)
				s.freeze(h)
				holders[i] = h
			}
			c := s.client()
			for i, h := range holders {
				takeOver(s, c, h, fmt.Sprintf("k:%d:%d", batch, i))
			}
		}
	})
}

// takeOver acquires the lock of a stopped holder, resumes the holder and checks what it reports.
func takeOver(s *site, c *holdfast.Client, h *worker.Process, name string) {
	ctx := s.within(testutil.Timeout)
	second := s.Granted(c.Mutex(name, nil).Lock(ctx))
	acquired := monotonic()
	h.Thaw()
	var lastHeld [3]int64
	var token int64
	var lost bool
	s.NoErr(errorOf(fmt.Sscan(h.Reply(), &lastHeld[0], &lastHeld[1], &lastHeld[2], &token, &lost)))
	for i, method := range []string{"Context().Err", "Check", "context.Cause"} {
		if lastHeld[i] > acquired {
			s.Errorf("%s: %s reported the lock as held %v after the second holder acquired it", name, method, time.Duration(lastHeld[i]-acquired))
		}
	}
	s.Must("the context's cause is ErrLost", lost)
	s.Must("a fenced resource rejects the stale token", token < second.Token())
	h.Want("lost", "unlock %s", name)
	h.Call("close") // completes any release in the background
	h.Close()
	s.NoErr(second.Check())
	if now, err := c.Holder(ctx, name); err != nil || now.Fingerprint != second.Fingerprint() {
		s.Errorf("%s: the second holder no longer has the lock in the store: %v", name, err)
	}
	s.Unlock(second)
}

// monotonic reads the clock that all processes of the machine share.
func monotonic() int64 {
	var ts unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_MONOTONIC, &ts); err != nil {
		panic(err)
	}
	return ts.Nano()
}
