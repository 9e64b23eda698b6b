package transport

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/driver"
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
	return r.replicas > 0 && slices.ContainsFunc(calls, func(c Call) bool { return c.Script.Grants })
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

// waitError returns an error if wait is not nil and too few replicas acknowledged.
func (r replication) waitError(wait *redis.Cmd) error {
	if wait == nil {
		return nil
	}
	n, err := wait.Int()
	switch {
	case err != nil: // the master failed or was demoted, but its grants may survive
		return fmt.Errorf("%w: while waiting for replicas: %v", driver.ErrNotReplicated, err)
	case n < r.replicas:
		return fmt.Errorf("%w: %d of %d replicas acknowledged the write within %v (replicas_timeout, or ReplicasTimeout); check the other replicas",
			driver.ErrNotReplicated, n, r.replicas, r.timeout)
	}
	return nil
}

// checkReplicated replaces a grant with an error if too few replicas acknowledged it. The
// operations of a merged call must be checked individually.
func (res Result) checkReplicated(c Call) Result {
	if res.unreplicated != nil && c.Script.Grants && c.merged == nil && res.granted() {
		return Result{Err: res.unreplicated}
	}
	return res
}

// granted reports whether res is the result of a successful acquire or of a renewal.
func (res Result) granted() bool {
	switch value := res.Value.(type) {
	case int64: // a token
		return res.Err == nil
	case []any: // an acquire, which starts with a status, or a renewal
		if res.Err == nil && len(value) > 0 {
			status, isAcquire := value[0].(string)
			return !isAcquire || status == "ok"
		}
	}
	return false
}
