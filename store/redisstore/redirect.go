package redisstore

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/driver"
)

// isRedirect reports whether a node of a cluster has sent a request elsewhere, or
// to wait until its keys are in one place. Then nothing has run.
func isRedirect(err error) bool {
	return redis.HasErrorPrefix(err, "MOVED ") || redis.HasErrorPrefix(err, "ASK ") || redis.HasErrorPrefix(err, "TRYAGAIN ")
}

// ask makes a request that is no script to a node, or to where that leads.
func (s *Store) ask(ctx context.Context, n *node, f func(context.Context, redis.UniversalClient) (any, error)) (any, error) {
	defer n.lanes.takeSoon(ctx)()
	return s.sendAside(ctx, func(ctx context.Context) (any, error) {
		answer, err := f(ctx, n.rdb)
		if isRedirect(err) {
			answer, err = f(ctx, s.rdb)
		}
		return answer, err
	})
}

// follow executes those calls that were redirected where their keys are, in as
// many round trips as go-redis needs to find them.
func (s *Store) follow(ctx context.Context, calls []call, outs []outcome) {
	if s.nodes.cluster == nil {
		return
	}
	pipe := s.rdb.Pipeline()
	cmds := make(map[int]once)
	sure := make(map[*node][]int)
	for i, c := range calls {
		c, ok := c.toward(outs[i].err)
		switch {
		case !ok:
		case c.grants && s.options.Replicas > 0:
			if n := s.nodes.target(outs[i].err); n != nil {
				sure[n] = append(sure[n], i)
			}
		default:
			cmds[i] = c.once(ctx)
			_ = pipe.Process(ctx, cmds[i]) // which only takes note of it
		}
	}
	for n, which := range sure {
		s.followSurely(ctx, n, which, calls, outs)
	}
	if len(cmds) == 0 {
		return
	}
	failed := exec(ctx, pipe)
	for i, cmd := range cmds {
		outs[i].ahead = redis.HasErrorPrefix(outs[i].err, "ASK ")
		if outs[i].answer, outs[i].err = cmd.Result(); failed != nil {
			outs[i].err = failed
		}
	}
}

// followSurely executes calls that count only with replicas, at the node to which they
// were sent: go-redis would ask for the replicas over another connection.
func (s *Store) followSurely(ctx context.Context, n *node, which []int, calls []call, outs []outcome) {
	there := make([]call, len(which))
	for at, i := range which {
		calls[i].uncount()
		there[at], _ = calls[i].toward(outs[i].err)
		there[at].asking = true
	}
	for at, o := range s.nodes.replication.pipelined(ctx, n.rdb, there, call.whole) {
		o.ahead = redis.HasErrorPrefix(outs[which[at]].err, "ASK ")
		outs[which[at]] = o
	}
}

// confirmGrant checks a grant that followed an ASK redirect. A node that imports a slot
// accepts a redirect from an earlier move too, while the slot's owner may have the lock
// for another holder. A renewal goes to the slot's owner first, and so detects that.
func (s *Store) confirmGrant(ctx context.Context, r driver.Request) (err error) {
	hold := driver.Hold{Name: r.Name, Kind: r.Kind, Owner: r.Owner, TTL: r.TTL}
	s.Renew(ctx, []driver.Hold{hold}, func(_ int, _ driver.Validity, cause error) {
		if cause != nil {
			err = fmt.Errorf("%w: could not confirm a grant in a moving slot: %v", driver.ErrUnknown, cause)
		}
	})
	return err
}

// toward returns the call that can be served where a redirection leads, if there
// is one.
//
// While a slot moves its keys are in two places, and a script that names two of
// which one is missing is refused in both. So it names the lock alone, where that
// is safe: after ASK, which says that the old place has none of them, and where
// the second is only read.
func (c call) toward(why error) (call, bool) {
	switch {
	case redis.HasErrorPrefix(why, "MOVED "):
		return c, !c.bySha // which is for one server alone
	case !isRedirect(why), len(c.keys) > 2:
		return c, false
	case redis.HasErrorPrefix(why, "ASK ") && c.second != another, c.second == read:
		return c.alone(), true
	}
	return c, len(c.keys) == 1
}

// alone returns c with its first key only. Scripts find the second as their last
// argument then.
func (c call) alone() call {
	if len(c.keys) == 2 {
		c.args = append(c.args[:len(c.args):len(c.args)], c.keys[1])
		c.keys = c.keys[:1]
	}
	return c
}

// once is a command that go-redis sends again where it is redirected, and for no
// other reason.
type once struct{ *redis.Cmd }

// NoRetry is asked by go-redis.
func (once) NoRetry() bool { return true }

// once returns the command that sends the whole script: who gets it may not know
// it yet.
func (c call) once(ctx context.Context) once {
	c.first = nil // copies that are sent elsewhere have not run
	return once{c.whole(ctx)}
}

// settling is the error of a request that a cluster has refused since its nodes do
// not agree yet who has its keys, or nobody has.
type settling struct{ error }

func (e *settling) Unwrap() error { return e.error }

func settlingError(err error) error {
	if isRedirect(err) {
		return &settling{fmt.Errorf("%w %w: %w: the cluster is moving the key: wait", driver.ErrRefused, driver.ErrTemporary, err)}
	}
	return &settling{classify(err)}
}

// patiently makes a request again while the cluster settles, until ctx ends.
func (s *Store) patiently(ctx context.Context, f func() (*reply, error)) (*reply, error) {
	for pause := 10 * time.Millisecond; ; pause = min(2*pause, 200*time.Millisecond) {
		rep, err := f()
		if !errors.As(err, new(*settling)) {
			return rep, err
		}
		if _, ended := s.sleep(ctx, nil, jitter(pause)); ended != nil {
			return nil, err
		}
	}
}
