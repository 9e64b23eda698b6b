package agent

import (
	"runtime"
	"testing"
	"testing/synctest"
	"time"
)

func TestSlowStoreDelaysNoOtherLine(t *testing.T) {
	inBubble(t, func(r *rig) {
		s := r.stream()
		s.write(1, acquire(1, mutex))
		s.read(1, 1, "200")
		r.client.Delay(time.Second)
		start := time.Now()
		s.write(2, release(1))
		time.Sleep(time.Millisecond) // This orders the replies.
		s.write(3, acquire(2, `{"name": "free"}`))
		s.write(4, operation{Op: "renew", ID: idOf(3)})
		s.read(4, 3, "410 unknown")
		if s.read(2, 1, "202"); time.Since(start) != freshLimit {
			t.Errorf("the release was postponed after %v", time.Since(start))
		}
		s.read(3, 2, "202")
		time.Sleep(2500 * time.Millisecond) // Neither line gets a second reply when the store answers.
		s.write(5, release(1))
		s.read(5, 1, "204")
		s.write(6, acquire(2, `{"name": "free"}`))
		s.read(6, 2, "200")
	})
}

func TestBlockedMonitorDelaysNoOtherLine(t *testing.T) {
	inBubble(t, func(r *rig) {
		unblock := make(chan struct{})
		r.agent.config.Warn = func(string) { <-unblock }
		s := r.stream()
		s.write(1, acquire(1, election))
		s.read(1, 1, "200")
		s.write(2, operation{Op: "release", ID: idOf(1), Body: []byte(`{"no_progress": true}`)})
		s.write(3, operation{Op: "renew", ID: idOf(2)})
		s.read(3, 2, "410 unknown")
		close(unblock)
		s.read(2, 1, "410 no_progress")
	})
}

func TestLineIsAnsweredAsSoonAsTheStoreHasReplied(t *testing.T) {
	inBubble(t, func(r *rig) {
		s := r.stream()
		r.client.Delay(time.Millisecond)
		start := time.Now()
		s.write(1, acquire(1, mutex))
		s.read(1, 1, "200")
		s.write(2, release(1))
		if s.read(2, 1, "204"); time.Since(start) >= freshLimit {
			t.Errorf("the cycle took %v", time.Since(start))
		}
	})
}

func TestEachLineOfOneCallGetsItsReply(t *testing.T) {
	inBubble(t, func(r *rig) {
		s := r.stream()
		r.hold(time.Second)
		start := time.Now()
		s.write(1, acquire(1, mutex))
		s.write(2, acquire(1, mutex))
		s.write(3, release(1))
		statuses := make(map[int]int)
		for range 3 {
			var got lineReply
			if err := s.replies.Decode(&got); err != nil {
				t.Fatal(err)
			}
			statuses[got.N] = got.Status
		}
		if got := [3]int{statuses[1], statuses[2], statuses[3]}; got != [3]int{410, 410, 204} || time.Since(start) > 0 {
			t.Errorf("got the statuses %v after %v", got, time.Since(start))
		}
	})
}

func TestOpenLineKeepsItsCallAlive(t *testing.T) {
	inBubble(t, func(r *rig) {
		s := r.stream()
		r.hold(pollLimit + abandonAfter + freshLimit/4)
		r.want("202", r.put(1, mutex))
		time.Sleep(abandonAfter - freshLimit/2)
		s.write(1, acquire(1, mutex))
		s.read(1, 1, "200")
	})
}

func TestWaitingLineTakesNoGoroutineOfItsOwn(t *testing.T) {
	inBubble(t, func(r *rig) {
		const calls = 200
		s := r.stream()
		r.hold(time.Second)
		before := runtime.NumGoroutine()
		for id := 1; id <= calls; id++ {
			s.write(id, acquire(id, mutex))
		}
		synctest.Wait()
		if got := runtime.NumGoroutine() - before; got > calls*3/2 {
			t.Errorf("%d calls have %d goroutines", calls, got)
		}
		s.conn.Close()
	})
}

func TestReleaseLineWithoutAHandleFreesTheDetachedLock(t *testing.T) {
	inBubble(t, func(r *rig) {
		s := r.stream()
		r.want("200", r.put(1, mutex))
		r.client.Delay(time.Second)
		s.write(1, operation{Op: "detach", ID: idOf(1)})
		s.read(1, 1, "202")
		s.write(2, operation{Op: "release", ID: idOf(1), Body: []byte(`{"no_handle": true}`)})
		s.read(2, 1, "202")
		start := time.Now()
		if r.hold(0); time.Since(start) > 10*time.Second {
			t.Errorf("the lock was free after %v", time.Since(start))
		}
	})
}
