// Package jobtest prepares the state of a scheduled job without a cron daemon.
package jobtest

import (
	"context"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/access"
	"github.com/holdfast-go/holdfast/internal/record"
)

// Register makes a job known before its first run, so that it is listed, and is overdue if that
// tick has no run.
func Register(ctx context.Context, c *holdfast.Client, name string, first holdfast.Tick) error {
	return access.Of(c).Records.UpdateJob(ctx, name, 30*time.Second, func(s *record.JobState, now time.Time) {
		s.SetSchedule(first.Schedule, first.Time, first.Next, now)
	})
}
