package pacer

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/timerq"
)

// These tests show each rule alone. Those of the engine run whole bursts against simulated servers.

const timeout = 3 * time.Second

// firstLimit is a driver.Pacer that always asks for the same limit.
type firstLimit int

func (n firstLimit) Pace(set func(int)) { set(int(n)) }

// A burst is a Pacer in virtual time.
type burst struct {
	*testing.T
	pacer *Pacer
	names int
}

func inBurst(t *testing.T, limit firstLimit, test func(*burst)) {
	synctest.Test(t, func(t *testing.T) {
		timers := timerq.NewTimers(func(f func(context.Context)) bool {
			go f(t.Context())
			return true
		})
		test(&burst{T: t, pacer: New(limit, Config{Timeout: timeout, Open: t.Context(), Timers: timers, HoldLimit: lockerr.Request})})
	})
}

// enter adds n attempts on new names.
func (b *burst) enter(n, line int) (slots []*Slot) {
	for range n {
		b.names++
		s, _ := b.pacer.Enter(fmt.Sprint("order:", b.names), timeout, time.Time{}, line)
		slots = append(slots, s)
	}
	return slots
}

// finish ends an attempt with a prompt result.
func (b *burst) finish(s *Slot, err error) {
	s.Record(b.Context(), time.Millisecond, err)
	s.Leave()
}

func inFlight(slots []*Slot) []*Slot {
	return slices.DeleteFunc(slices.Clone(slots), func(s *Slot) bool { return s.limit == 0 })
}

func TestLinesTakeTurns(t *testing.T) {
	inBurst(t, 1, func(b *burst) {
		sent := b.enter(1, NewLine)[0]
		waiting := slices.Concat(b.enter(2, NewLine), b.enter(2, ResumedLine), b.enter(2, PriorityLine))
		var lines []int
		for range waiting {
			sent.Leave()
			sent = inFlight(waiting)[0]
			lines = append(lines, sent.line)
		}
		if want := []int{ResumedLine, PriorityLine, NewLine, ResumedLine, PriorityLine, NewLine}; !slices.Equal(lines, want) {
			b.Errorf("the lines were served in the order %v, want %v", lines, want)
		}
	})
}

func TestReplyRestartsTheTimeoutInLineUnlessTheCallHasPriority(t *testing.T) {
	const repliedAfter = 2 * time.Second
	for line, want := range map[int]time.Duration{NewLine: repliedAfter + timeout, PriorityLine: timeout} {
		inBurst(t, 1, func(b *burst) {
			start, sent, waiting := time.Now(), b.enter(1, NewLine)[0], b.enter(1, line)[0]
			time.Sleep(repliedAfter)
			sent.Record(b.Context(), repliedAfter, nil)
			waiting.Wait(b.Context())
			if took := time.Since(start); took != want || !errors.Is(waiting.Err, errNotSent) {
				b.Errorf("in line %d, the wait ended after %v with %v, want a timeout after %v", line, took, waiting.Err, want)
			}
		})
	}
}

func TestLastGoesFirstIfTheFirstHasLittleTimeLeft(t *testing.T) {
	for waited, want := range map[time.Duration]bool{time.Second: false, 2 * time.Second: true} {
		inBurst(t, 1, func(b *burst) {
			sent := b.enter(2, NewLine)[0]
			time.Sleep(waited)
			last := b.enter(1, NewLine)
			sent.Leave()
			if overtook := len(inFlight(last)) == 1; overtook != want {
				b.Errorf("after the first has waited for %v, overtaking is %v, want %v", waited, overtook, want)
			}
		})
	}
}

func TestOneNameCannotKeepOutAllOthers(t *testing.T) {
	inBurst(t, 8, func(b *burst) {
		for range 8 {
			b.pacer.Enter("hung", timeout, time.Time{}, NewLine)
		}
		if n := len(inFlight(b.enter(5, NewLine))); n != 3 {
			b.Errorf("%d other names got a slot, want 3", n)
		}
	})
}

func TestLineFailsOnlyIfNoAttemptReachesTheStore(t *testing.T) {
	for _, second := range []error{nil, driver.ErrUnavailable} {
		inBurst(t, 2, func(b *burst) {
			slots := b.enter(3, NewLine)
			b.finish(slots[0], driver.ErrUnavailable)
			b.finish(slots[1], second)
			if got := slots[2].Err; !errors.Is(got, second) {
				b.Errorf("the attempt in line has the error %v, want %v", got, second)
			}
		})
	}
}

func TestPromptRepliesAddSlotsForOneBurst(t *testing.T) {
	inBurst(t, 4, func(b *burst) {
		slots := b.enter(12, NewLine)
		for _, s := range slots[:4] {
			b.finish(s, nil)
		}
		if n := len(inFlight(slots)); n != 8 {
			b.Errorf("after four replies, %d attempts are in flight, want 8", n)
		}
		for _, s := range slots[4:] {
			b.finish(s, nil)
		}
		if n := len(inFlight(b.enter(12, NewLine))); n != 4 {
			b.Errorf("the next burst began with %d attempts, want 4", n)
		}
	})
}

func TestTimeoutsCutTheLimitToAQuarter(t *testing.T) {
	inBurst(t, 40, func(b *burst) {
		slots := b.enter(40, NewLine)
		ctx, cancel := context.WithTimeout(b.Context(), timeout)
		defer cancel()
		<-ctx.Done()
		for _, s := range slots {
			s.Record(ctx, timeout, ctx.Err())
			s.Leave()
		}
		if n := len(inFlight(b.enter(40, ResumedLine))); n != 10 {
			b.Errorf("%d retries are in flight, want 10", n)
		}
	})
}
