package agent

import (
	"context"
	"time"

	"github.com/holdfast-go/holdfast/internal/task"
)

// The reader of a stream starts the usual acquisitions and releases itself, and the goroutine
// that has asked the store answers them. Nothing that the reader calls here may wait for the
// store or call a monitor, or it would delay the other lines.

// startAcquire reports false, and has no effect, if the line starts or joins no call.
func (s *stream) startAcquire(ctx context.Context, l *line) bool {
	wanted, from := defaultSpec, s.origin
	if l.Op != "acquire" || l.read(&wanted) != nil {
		return false
	}
	from.within = l.Within
	c, p := s.agent.join(l.ID, wanted, from)
	if p != nil {
		return false
	}
	asked := c.beginPoll()
	c.answerWhen(c.decided, func() {
		s.reply(l, resultOf(s.agent.grantOrPostpone(ctx, l.Caller, c, asked, 0)))
	})
	return true
}

// startRelease reports false, and has no effect, unless the line only releases a known call.
func (s *stream) startRelease(ctx context.Context, l *line) bool {
	var outcome report
	if l.Op != "release" || l.read(&outcome) != nil {
		return false
	}
	c, p := s.agent.find(l.ID, false)
	if p != nil || outcome.NoHandle || outcome.NoProgress {
		return false
	}
	c.end(errReleased, outcome)
	c.answerWhen(c.retired, func() {
		s.reply(l, resultOf(s.agent.confirmOrPostpone(ctx, l.Caller, c, 0)))
	})
	return true
}

// A waitingLine waits for its call without a goroutine.
type waitingLine struct {
	done   <-chan struct{}
	answer func()
	limit  *time.Timer // calls answer, unless answerLine stops it
}

// answerWhen has another goroutine call answer once, when done is closed or after freshLimit.
func (c *call) answerWhen(done <-chan struct{}, answer func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.line == nil && !task.IsClosed(done) {
		c.line = &waitingLine{done, answer, time.AfterFunc(freshLimit, answer)}
		return
	}
	go func() { // as for a release that follows a waiting acquisition
		await(context.Background(), done, freshLimit)
		answer()
	}()
}

// answerLine must follow the closing of decided, and that of retired.
func (c *call) answerLine() {
	c.mu.Lock()
	l := c.line
	ready := l != nil && task.IsClosed(l.done)
	if ready {
		c.line = nil
	}
	c.mu.Unlock()
	if ready && l.limit.Stop() {
		l.answer()
	}
}
