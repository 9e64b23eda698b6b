package locker

import (
	"context"
	"os"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/epoch"
	"github.com/holdfast-go/holdfast/internal/record"
)

// SettleTick records a manual run, which has just succeeded under l, as the run of tick. Call it
// before the release, or a daemon could start the tick first. It retries until ctx ends, and reports
// false if the tick no longer needed a run.
func SettleTick(ctx context.Context, c *holdfast.Client, l *holdfast.Lease, tick holdfast.Tick, program string, started time.Time) (bool, error) {
	records, err := admin.Of(c).JobRecords(l.Name())
	if err != nil {
		return false, err
	}
	host, _ := os.Hostname() // It only describes the run.
	return records.SettleTick(ctx, record.Record{
		Name: l.Name(), Token: epoch.Strip(l.Token()), Host: host, PID: os.Getpid(), Program: record.Cut(program, record.MaxProgram),
		Schedule: tick.Schedule, Tick: tick.Time.UTC(), Next: tick.Next.UTC(),
		Period:  min(max(tick.Next.Sub(tick.Time), holdfast.MinPeriod), holdfast.MaxPeriod),
		Started: record.Stamp(started), Ran: time.Since(started),
	}, -1)
}
