package transport

import (
	"context"
	"errors"
	"slices"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/dial"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/rediserr"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/script"
)

// followRedirects sends redirected calls again and replaces their results. go-redis
// follows any further redirects.
func (t *Transport) followRedirects(ctx context.Context, calls []Call, results []Result) {
	if t.cluster == nil && !t.hidesServers {
		return
	}
	pipe := t.rdb.Pipeline()
	cmds := make(map[int]noRetryCmd)
	needReplicas := make(map[*Node][]int)
	for i, c := range calls {
		c, ok := t.withoutGrant(c).afterRedirect(results[i].Err)
		switch {
		case !ok:
		case c.Script.Grants && t.config.Replicas > 0 && t.cluster != nil:
			if n := t.cluster.redirectTarget(results[i].Err); n != nil {
				needReplicas[n] = append(needReplicas[n], i)
			}
		default:
			c.sends = nil                     // redirected copies do not run, so they must not be counted
			cmds[i] = noRetryCmd{c.eval(ctx)} // the target may not have the script cached
			_ = pipe.Process(ctx, cmds[i])    // only queues the command
		}
	}
	for n, indexes := range needReplicas {
		t.followWithReplicas(ctx, n, indexes, calls, results)
	}
	if len(cmds) == 0 {
		return
	}
	connErr := dial.Exec(ctx, pipe)
	for i, cmd := range cmds {
		importing := redis.HasErrorPrefix(results[i].Err, "ASK ")
		results[i] = calls[i].result(cmd.Cmd, connErr)
		results[i].importing = importing
	}
}

// followWithReplicas sends the calls at indexes directly to n. The cluster client would
// send their WAIT on a different connection.
func (t *Transport) followWithReplicas(ctx context.Context, n *Node, indexes []int, calls []Call, results []Result) {
	redirected := make([]Call, len(indexes))
	for j, i := range indexes {
		calls[i].sends.undo()
		redirected[j], _ = calls[i].afterRedirect(results[i].Err)
		redirected[j].asking = true
	}
	for j, result := range execPipeline(ctx, n.rdb, redirected, t.replication(), Call.eval) {
		result.importing = redis.HasErrorPrefix(results[indexes[j]].Err, "ASK ")
		results[indexes[j]] = result
	}
}

// afterRedirect returns the call to send after err, and whether there is one.
//
// While a slot migrates, both nodes reject a script that declares two keys if one is
// missing. The call then declares only its first key. That is safe if the second key is
// only read, or after ASK, which means that the old node has neither key.
func (c Call) afterRedirect(err error) (Call, bool) {
	if c.Script.Pinned && redis.HasErrorPrefix(err, "ASK ") {
		c.Script = c.Script.WithoutGuard() // the guard is for the old node
	}
	switch {
	case redis.HasErrorPrefix(err, "MOVED "):
		return c, !c.Script.Pinned
	case !rediserr.IsRedirect(err), len(c.Keys) > 2:
		return c, false
	case redis.HasErrorPrefix(err, "ASK ") && c.Script.SecondKey != script.Required, c.Script.SecondKey == script.Read:
		return c.withSingleKey(), true
	}
	return c, len(c.Keys) == 1
}

// withSingleKey moves the second key to the end of the arguments.
func (c Call) withSingleKey() Call {
	if len(c.Keys) == 2 {
		c.Args = append(slices.Clip(c.Args), c.Keys[1])
		c.Keys = c.Keys[:1]
	}
	return c
}

// A noRetryCmd is a command that go-redis sends again only after a redirect.
type noRetryCmd struct{ *redis.Cmd }

// NoRetry implements redis.Cmder.
func (noRetryCmd) NoRetry() bool { return true }

// errUnstable marks the error for a slot that has no master, or on which the cluster's nodes do
// not yet agree.
var errUnstable = errors.New("the cluster is unstable")

func newUnstableError(err error, src rediserr.Source) error {
	if rediserr.IsRedirect(err) {
		return lockerr.Matching(storeutil.Temporary("%w; wait until the cluster has moved the key", err), errUnstable)
	}
	return lockerr.Matching(rediserr.Classify(err, src), errUnstable)
}

// IsClusterUnstable reports whether a request was rejected because the cluster is
// migrating a slot or failing over. The request did not run and can be retried.
func IsClusterUnstable(err error) bool { return errors.Is(err, errUnstable) }
