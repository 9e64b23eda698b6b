package transport

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/rediserr"
)

// replication says how many replicas must acknowledge a grant, and how long to wait for
// them.
type replication struct {
	replicas int
	timeout  time.Duration
}

func (t *Transport) replication() replication {
	return replication{t.config.Replicas, t.config.ReplicasTimeout}
}

// appliesTo reports whether any of the calls must wait for replicas.
func (r replication) appliesTo(calls []Call) bool {
	for _, c := range calls {
		if c.Script.Grants && r.replicas > 0 {
			return true
		}
	}
	return false
}

// queueWait appends WAIT to a pipeline. WAIT covers only the writes of its own
// connection, and blocks that connection.
func (r replication) queueWait(ctx context.Context, pipe redis.Pipeliner) *redis.Cmd {
	d := r.timeout
	if deadline, ok := ctx.Deadline(); ok { // leave time for the reply
		d = min(d, time.Until(deadline)*3/4)
	}
	return pipe.Do(ctx, "wait", r.replicas, max(d.Milliseconds(), 1)) // 0 would wait forever
}

// failUnreplicated replaces grants with errors if too few replicas acknowledged them.
func (r replication) failUnreplicated(wait *redis.Cmd, calls []Call, results []Result) {
	n, err := wait.Int()
	switch {
	case err != nil: // the master failed or was demoted, but its grants may survive
		err = fmt.Errorf("%w: while waiting for replicas: %w", driver.ErrNotReplicated, rediserr.Opaque(err))
	case n < r.replicas:
		err = &unreplicatedError{n, r.replicas}
	default:
		return
	}
	for i, res := range results {
		if calls[i].Script.Grants && res.granted() {
			results[i] = Result{Err: err}
		}
	}
}

// granted reports whether res is the reply to a successful acquire or to a renewal.
func (res Result) granted() bool {
	switch value := res.Value.(type) {
	case string: // an acquire
		return res.Err == nil && strings.HasPrefix(value, "ok ")
	case []any: // a renewal, or a failed acquire, which starts with a status string
		if res.Err == nil && len(value) > 0 {
			_, refused := value[0].(string)
			return !refused
		}
	}
	return false
}

// An unreplicatedError reports that too few replicas acknowledged a grant.
type unreplicatedError struct{ got, want int }

func (e *unreplicatedError) Error() string {
	return fmt.Sprintf("%v: %d of %d replicas acknowledged the lock; check the other replicas",
		driver.ErrNotReplicated, e.got, e.want)
}

func (e *unreplicatedError) Is(target error) bool { return target == driver.ErrNotReplicated }
