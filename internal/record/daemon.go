package record

import "context"

type daemonKey struct{}

// ForDaemon marks the start of a run that "holdfast cron" has found due. The daemon has looked for a
// pause, and it reports by itself if another replica runs the job with another program or schedule.
func ForDaemon(ctx context.Context) context.Context { return context.WithValue(ctx, daemonKey{}, true) }

// IsForDaemon reports whether ctx comes from ForDaemon.
func IsForDaemon(ctx context.Context) bool { return ctx.Value(daemonKey{}) != nil }
