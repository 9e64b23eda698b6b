package demo

import (
	"context"
	"errors"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/schedule"
)

// scheduled runs the current tick of spec, and then waits for the next.
func scheduled(name, spec string, fn func(context.Context, *holdfast.Lease) error) job {
	return func(ctx context.Context, c *holdfast.Client) error {
		s, err := schedule.ParseIn(spec, time.UTC)
		if err != nil {
			return err
		}
		tick := s.Tick(time.Now())
		err = runTick(ctx, c.OnceAt(name, tick, nil), fn)
		backoff.Sleep(ctx, time.Until(tick.Next))
		return err
	}
}

// runTick is like Once.Do, but stores the text of fn's error, which has no secret here.
func runTick(ctx context.Context, tick *holdfast.Once, fn func(context.Context, *holdfast.Lease) error) error {
	run, err := tick.Start(ctx)
	if errors.Is(err, holdfast.ErrNotDue) {
		return nil
	}
	if err != nil {
		return err
	}
	_, err = run.Do(ctx, func(ctx context.Context, lease *holdfast.Lease) error {
		err := fn(ctx, lease)
		if err != nil {
			_ = run.Report(holdfast.RunFailed, err.Error()) // The run counts as interrupted then.
		}
		return err
	})
	return err
}

// failing is like work, but the function ends with an error.
func failing(d time.Duration, reason string) func(context.Context, *holdfast.Lease) error {
	return func(ctx context.Context, _ *holdfast.Lease) error {
		if err := spend(ctx, d); err != nil {
			return err
		}
		return errors.New(reason)
	}
}

// abandoned runs j once, as if its machine had then been switched off.
func abandoned(j job) job {
	return func(ctx context.Context, c *holdfast.Client) error {
		err := j(ctx, c)
		<-ctx.Done()
		return err
	}
}
