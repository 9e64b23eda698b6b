package cron

import (
	"context"
	"errors"
	"hash/crc32"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/locker"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/record"
)

// connectionLimit is that of a default PostgreSQL for ordinary users.
const connectionLimit = 97

type limitedStore struct {
	*drivertest.Faulty
	fleet *fleet
}

func (s limitedStore) Connections(context.Context) (driver.Connections, error) {
	if s.fleet.others.Load() == 0 {
		return driver.Connections{}, nil
	}
	return driver.Connections{Used: connectionLimit - s.fleet.freeConnections(), Limit: connectionLimit, PerHolder: 1}, nil
}

func (f *fleet) freeConnections() int { return connectionLimit - int(f.others.Load()+f.running.Load()) }

// attempt stands in for "holdfast run".
func (f *fleet) attempt(r *replica, c *holdfast.Client, s Start, started func(int64)) Result {
	if r.broken.Load() && !s.Manual || r.dead.Load() {
		return Result{Reason: "no such program", Broken: true}
	}
	if !s.Job.Unlocked() {
		f.running.Add(1)
		defer f.running.Add(-1)
	}
	time.Sleep(f.startTime)
	result := Result{Attempt: 1}
	work := func(ctx context.Context, token int64) error {
		started(token)
		err := f.work(ctx, r, s, &result)
		if s.Ended != nil {
			s.Ended(result)
		}
		return err
	}
	ctx, program := context.Background(), locker.ProgramName(s.Job.Argv())
	switch {
	case s.Job.Unlocked():
		_ = work(ctx, s.Token)
	case s.Manual:
		err := c.Mutex(s.Job.Name, &holdfast.MutexOptions{Wait: time.Millisecond}).Do(ctx, func(ctx context.Context, l *holdfast.Lease) error {
			started := time.Now()
			err := work(ctx, l.Token())
			if err == nil && s.Settles {
				_, _ = locker.SettleTick(ctx, c, l, s.Tick, program, started)
			}
			return err
		})
		if result.Outcome == "" {
			return Result{Reason: err.Error()}
		}
	default:
		options := &holdfast.OnceOptions{Attempts: s.Job.Attempts(), TTL: s.Job.TTL(s.Tick), Clock: f, Program: program}
		run, err := c.OnceAt(s.Job.Name, s.Tick, options).TryStart(record.ForDaemon(ctx))
		if err != nil {
			return Result{Reason: err.Error()}
		}
		result.Attempt = run.Attempt()
		_, _ = run.Do(ctx, func(ctx context.Context, l *holdfast.Lease) error { return work(ctx, l.Token()) })
	}
	return result
}

// work is the job itself.
func (f *fleet) work(ctx context.Context, r *replica, s Start, result *Result) error {
	f.mu.Lock()
	f.runs, f.starts, f.hosts = append(f.runs, s.Tick.Time.Format("15:04Z07")), append(f.starts, f.Now()), append(f.hosts, r)
	f.mu.Unlock()
	ended, begin := f.history.addRun(s, result.Attempt), time.Now()
	program, takes, _ := strings.Cut(s.Job.Command, " ")
	length, _ := time.ParseDuration(takes)
	backoff.Sleep(ctx, length)
	result.Took = time.Since(begin)

	unlucky := crc32.ChecksumIEEE([]byte(s.Job.Name+s.Tick.Time.String()+string(rune(result.Attempt))))%3 != 0
	fails := program == "./fail" || program == "./flaky" && unlucky && !s.Manual
	if fails || ctx.Err() != nil || r.dead.Load() {
		result.Outcome, result.Details, result.Output = holdfast.RunFailed, "broken", "its output"
		ended(false, r.dead.Load())
		return errors.New(result.Details)
	}
	result.Outcome = holdfast.RunSucceeded
	ended(true, false)
	return nil
}
