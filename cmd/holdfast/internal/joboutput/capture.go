// Package joboutput passes on what a job of "holdfast cron" prints. It can label each line, and
// keeps the masked end. It runs in the daemon's child, which outlives a killed daemon.
package joboutput

import (
	"context"
	"os"
	"time"
)

// orderWait is how long Drain waits for the log, so that a job's last lines precede its outcome.
const orderWait = 250 * time.Millisecond

var streamNames = [2]string{"stdout", "stderr"}

// A Capture has a pipe for each of a job's two streams. While the log blocks, so do the job's
// writes. If the log is closed, the output is discarded. Its methods are not safe for concurrent use.
type Capture struct {
	label   Label
	streams [2]*stream
	tails   [2]tail
}

// Start starts to copy to stdout and stderr. The caller must call Close.
func Start(label Label, stdout, stderr *os.File) (*Capture, error) {
	c := &Capture{label: label}
	for i, log := range []*os.File{stdout, stderr} {
		r, w, err := os.Pipe()
		if err != nil {
			return nil, err
		}
		c.streams[i] = &stream{r: r, w: w, log: log, lines: label.writer(streamNames[i], log), keep: c.tails[i].add}
	}
	for _, s := range c.streams {
		s.start()
	}
	return c, nil
}

// Files returns the job's standard output and error.
func (c *Capture) Files() (stdout, stderr *os.File) { return c.streams[0].w, c.streams[1].w }

// Drain takes what the job has written. Call it when the job has ended. It waits only briefly for
// the log, and not at all for processes that keep the pipes open.
func (c *Capture) Drain() {
	ctx, cancel := context.WithTimeout(context.Background(), orderWait)
	defer cancel()
	c.drain(ctx)
}

func (c *Capture) drain(ctx context.Context) (written bool) {
	for _, s := range c.streams {
		s.drain()
	}
	for _, s := range c.streams {
		select {
		case <-s.written:
		case <-ctx.Done():
			return false
		}
	}
	return true
}

// Tail returns the masked end of standard output and then that of standard error, as at most
// [TailBytes] of UTF-8. Call it after Drain. It takes the job's variables and command line, to hide
// the secrets in them.
func (c *Capture) Tail(env, args []string) string {
	m := newMasker(env, args)
	return joinEnds(c.tails[0].masked(m), c.tails[1].masked(m))
}

// Close waits until the log has the output, or returns the error of ctx. The goroutines that still
// write then end with the process. If processes keep a pipe open, Close starts a helper that
// passes on their output, because they would otherwise die of SIGPIPE.
func (c *Capture) Close(ctx context.Context) (err error) {
	for _, s := range c.streams {
		s.w.Close()
	}
	if !c.drain(ctx) {
		err = ctx.Err()
	}
	if !c.streams[0].ended || !c.streams[1].ended {
		if failure := startHelper(c.label, c.streams); failure != nil {
			err = failure
		}
	}
	for _, s := range c.streams {
		s.r.Close()
	}
	return err
}
