package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"sync"
	"time"
)

// handOffWorkload measures the time from an unlock in this process until a waiting
// process has the lock. Both run on one machine, so their wall clocks are comparable.
func handOffWorkload() workload {
	return workload{
		name: "W4", title: "hand-off to a waiting process", baseline: "bare-pubsub", ratio: "called50",
		columns: []column{
			{"called50", "unlock called to locked, p50 µs"},
			{"called99", "p99 µs"},
			{"returned50", "unlock returned to locked, p50 µs"},
			{"returned99", "p99 µs"},
			{"sent", "commands per hand-off"},
			{"samples", "hand-offs"},
			{"stuck", "stuck"},
		},
		measure: measureHandOff,
	}
}

const handOffLock = "bench:handed"

func measureHandOff(ctx context.Context, t *trial) (values, error) {
	l, m, err := t.open(ctx, longTTL)
	if err != nil {
		return nil, err
	}
	w, err := startPeer(ctx, t, "waiter")
	if err != nil {
		return nil, err
	}
	defer w.stop()
	h := &holder{l: l, w: w, grace: t.Grace}
	if c, err := t.contestant(); err == nil {
		h.jitter = max(c.pollInterval, 10*time.Millisecond)
	}
	if err := h.handOff(ctx); err != nil { // warm up: load scripts and open connections
		return nil, err
	}
	before, err := m.read()
	if err != nil {
		return nil, err
	}
	h.fromCall, h.fromReturn = nil, nil
	for end := time.Now().Add(t.For); err == nil && (time.Now().Before(end) || len(h.fromCall) == 0); {
		err = h.handOff(ctx)
	}
	if err != nil && !errors.Is(err, errStuck) {
		return nil, err
	}
	after, readErr := m.read()
	if readErr != nil {
		return nil, readErr
	}
	return h.values(after.since(before), err), err
}

// holder is the releasing side of the hand-off.
type holder struct {
	l      locker
	w      *peer
	grace  time.Duration
	jitter time.Duration

	fromCall, fromReturn []time.Duration // latencies, from the call and the return of unlock
}

// handOff acquires the lock, lets the waiter block on it, and releases it.
func (h *holder) handOff(ctx context.Context) error {
	unlock, err := h.l.Lock(ctx, handOffLock)
	if err != nil {
		return err
	}
	if err := h.w.startLock(); err != nil {
		return err
	}
	// Give the waiter time to block. The jitter puts the release at a random point of a
	// polling waiter's interval.
	time.Sleep(5*time.Millisecond + rand.N(h.jitter))
	called := time.Now()
	if err := unlock(); err != nil {
		return err
	}
	returned := time.Now()
	locked, err := h.w.lockedAt(h.grace + h.jitter)
	if err != nil {
		return err
	}
	h.fromCall = append(h.fromCall, locked.Sub(called.Round(0)))
	h.fromReturn = append(h.fromReturn, locked.Sub(returned.Round(0)))
	return nil
}

func (h *holder) values(u usage, stuck error) values {
	n := float64(len(h.fromCall))
	v := values{"samples": n, "stuck": 0}
	if stuck != nil {
		v["stuck"] = 1
	}
	if n == 0 {
		return v
	}
	call, ret := sorted(h.fromCall), sorted(h.fromReturn)
	v["called50"], v["called99"] = quantile(call, 0.5), quantile(call, 0.99)
	v["returned50"], v["returned99"] = quantile(ret, 0.5), quantile(ret, 0.99)
	v["sent"] = u.sent / n
	return v
}

// A peer controls a second process: the waiter, or the victim of a take-over.
type peer struct {
	in    io.WriteCloser
	lines chan string
	kill  func()
}

func startPeer(ctx context.Context, t *trial, role string) (*peer, error) {
	task := *t
	task.Role = role
	cmd, err := childCommand(ctx, task)
	if err != nil {
		return nil, err
	}
	in, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	w := &peer{in: in, lines: make(chan string, 1), kill: sync.OnceFunc(func() { killAndWait(cmd) })}
	go func() {
		defer close(w.lines)
		for s := bufio.NewScanner(out); s.Scan(); {
			w.lines <- s.Text()
		}
	}()
	return w, nil
}

func killAndWait(cmd *exec.Cmd) {
	cmd.Process.Kill()
	cmd.Wait()
}

func (w *peer) stop() { w.kill() }

// startLock tells the waiter to call Lock.
func (w *peer) startLock() error {
	if _, err := fmt.Fprintln(w.in, "lock"); err != nil {
		return err
	}
	_, err := w.readLine("locking", 10*time.Second)
	return err
}

// lockedAt returns the time at which the waiter acquired the lock. The waiter has
// released it by the time lockedAt returns.
func (w *peer) lockedAt(limit time.Duration) (time.Time, error) {
	nanos, err := w.readLine("locked at %d", limit)
	return time.Unix(0, nanos), err
}

func (w *peer) readLine(format string, limit time.Duration) (n int64, err error) {
	select {
	case line, ok := <-w.lines:
		if !ok {
			return 0, errors.New("peer process exited")
		}
		if line == format {
			return 0, nil
		}
		if _, err := fmt.Sscanf(line, format, &n); err != nil {
			return 0, fmt.Errorf("invalid peer output %q: %w", line, err)
		}
		return n, nil
	case <-time.After(limit):
		return 0, fmt.Errorf("peer did not acquire the free lock within %v: %w", limit, errStuck)
	}
}

// waitForLocks is the main function of the waiting process. It returns when standard
// input is closed.
func waitForLocks(ctx context.Context, t *trial) error {
	l, _, err := t.open(ctx, longTTL)
	if err != nil {
		return err
	}
	for s := bufio.NewScanner(os.Stdin); s.Scan(); {
		fmt.Println("locking")
		unlock, err := l.Lock(ctx, handOffLock)
		if err != nil {
			return err
		}
		locked := time.Now()
		if err := unlock(); err != nil {
			return err
		}
		fmt.Println("locked at", locked.UnixNano())
	}
	return nil
}
