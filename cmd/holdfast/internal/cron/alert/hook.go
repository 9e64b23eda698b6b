package alert

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cron/jobstore"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/crontab"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
)

// A Hook is one replica's --on-failure, with what all of its jobs need to call it.
type Hook struct {
	Store *jobstore.Store
	Tasks *sync.WaitGroup // runs the reports, so that the replica can wait for them
	Host  string
	Now   func() time.Time // the wall clock
	Log   func(output.Event)

	// OnFailure must not block. If it is nil, nothing is claimed.
	OnFailure func(name string, run holdfast.RunInfo)

	Patience  time.Duration // how long a claim may take
	HeadStart time.Duration // how long the replica of a failed run gets to report it

	overdue atomic.Int64 // counts the jobs that become overdue together while the store is unavailable
}

// A Reporter makes the reports of one job while the replica follows one of its ticks. It is safe
// for concurrent use.
type Reporter struct {
	*Hook
	daemonCtx context.Context
	name      string
	job       func() *crontab.Job // as last loaded
	alerted   sync.Map            // the keys of its alerts
}

// Reporter returns a Reporter for the named job. DaemonCtx ends when the replica stops.
func (h *Hook) Reporter(daemonCtx context.Context, name string, job func() *crontab.Job) Reporter {
	return Reporter{Hook: h, daemonCtx: daemonCtx, name: name, job: job}
}
