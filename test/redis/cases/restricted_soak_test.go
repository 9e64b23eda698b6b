//go:build soak && unix

package cases

import (
	"bytes"
	"context"
	"fmt"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// checkBasicOperations exercises the operations that must work on every supported
// Redis server.
func checkBasicOperations(e *env) {
	e.Helper()
	a, b := e.Client(), e.Client()
	l := a.Lock("k", e.TTL(8))
	b.WantErrHeld("k")
	p := b.StartWaiter(context.Background(), "k", e.TTLWait(8, 60))
	e.NoErr(l.Extend(context.Background(), e.Sec(9)))
	e.Consistently(e.Sec(10), "the hold is renewed", func() bool { return l.Check() == nil })
	e.Unlock(l)
	lb := p.Acquired(e.Sec(3)) // woken by a notification, or by polling twice a second
	e.Unlock(lb)
	if lb.Token() <= l.Token() {
		e.Errorf("token %d after %d", lb.Token(), l.Token())
	}
	e.Unlock(a.Lock("k", &holdfast.MutexOptions{TTL: e.Sec(8), AtLeast: e.Sec(2)}))
	b.WantErrHeld("k")
	e.Unlock(b.Lock("k", e.NoRenew(8)))
	if !e.AllFree() {
		e.Errorf("keys remain after Unlock: %v", e.redis.locks())
	}
	c := e.openURL(e.URL)
	e.NoErr(c.Do(context.Background(), "k", func(context.Context, *holdfast.Lease) error { return nil }))
	e.NoErr(c.Close(context.Background()))
}

// Locks work on a server that forbids TIME in scripts or denies the optional
// commands.
func TestB105CommandsRefusedInScripts(t *testing.T) {
	t.Parallel()
	for _, layout := range []redisstore.Layout{redisstore.HashLayout, redisstore.StringLayout} {
		inRealTime(t, "time "+string(layout), func(e *env) {
			s := redistest.Start(e, redistest.Spec{Args: []string{"--rename-command", "TIME", "emit"}})
			if _, err := s.TryDo("EVAL", "return redis.call('TIME')", 0); err == nil {
				e.Error("test is ineffective: scripts can call TIME")
			}
			e.useRedis(&server{Server: s, layout: layout, prefix: "app:", addr: e.startProxy(s.Addr(), renameTime)})
			checkBasicOperations(e)
			e.wantFinding("scripts", holdfast.Warning)
			e.checkLateDuplicateAcquires()
		})
	}
	inOwnRedis(t, "optional", redistest.Spec{}, func(e *env) {
		e.redis.Do(append([]any{"ACL", "SETUSER", "app", "on", ">pw", "~*", "&*", "+@all"}, denyOptionalCommands()...)...)
		e.redis.user = url.UserPassword("app", "pw")
		e.URL = e.redis.url(e.redis.addr)
		checkBasicOperations(e)
	})
}

// checkLateDuplicateAcquires shows the cost of running without TIME in scripts: a
// duplicate acquire that arrives after its deadline holds the lock for one TTL.
func (e *env) checkLateDuplicateAcquires() {
	e.Helper()
	link := redistest.NewLink(e, e.redis.addr)
	a := e.ClientFor(e.dial(e.redis, link.Addr()), &holdfast.Options{Timeout: 10 * time.Second}).WarmUp()
	link.ClearHistory()
	a.Lock("late", e.NoRenew(8))
	e.Remove("late")
	e.Sleep(e.Sec(4)) // the request's deadline is a third of the TTL
	link.Replay(e.redis.key("late"))
	if !e.Held("late") || !e.ExpiresWithin("late", e.Sec(8)) {
		e.Errorf("hold after the late duplicate = %+v, want one that expires within the TTL", e.Holding("late"))
	}
	e.Unlock(e.Client().StartLock(context.Background(), "late", e.TTL(8)).Acquired(e.Sec(8)))
}

// denyOptionalCommands returns ACL rules that deny the commands that
// the store's README lists as optional. INFO stays, because only a server that shows that
// it does not evict can do without sorted sets.
func denyOptionalCommands() (rules []any) {
	for _, command := range words("publish subscribe unsubscribe pubsub type hget zadd zremrangebyscore zrange zrem mget") {
		rules = append(rules, "-"+command)
	}
	return rules
}

func passThrough(data []byte) []byte { return data }

// renameTime rewrites TIME requests for a server on which the command is renamed to
// EMIT. Clients can then call TIME, but scripts cannot.
func renameTime() (requests, replies rewriter) {
	return func(data []byte) []byte {
		return bytes.ReplaceAll(data, []byte("*1\r\n$4\r\ntime\r\n"), []byte("*1\r\n$4\r\nemit\r\n"))
	}, passThrough
}

// The documented ACL rules, which confine a user to the prefix, allow every
// operation. A release succeeds even without permission to publish.
func TestB139ACLRestrictedToPrefix(t *testing.T) {
	t.Parallel()
	inOwnRedis(t, "redis", redistest.Spec{}, func(e *env) {
		block := "hash"
		if e.redis.layout == redisstore.StringLayout {
			block = "string"
		}
		grant := []any{"ACL", "SETUSER", "app", "reset", "resetchannels", "on", ">PASSWORD"}
		for _, permission := range redistest.Permissions(e, "../../../docs/stores/redis.md", block) {
			grant = append(grant, permission)
		}
		e.redis.Do(grant...)
		e.redis.Do("ACL", "LOG", "RESET")
		e.useRedis(&server{
			Server: e.redis.Server, layout: e.redis.layout, prefix: "app:", addr: e.redis.addr,
			user: url.UserPassword("app", "PASSWORD"),
		})
		checkBasicOperations(e)
		if refused := e.redis.Do("ACL", "LOG").([]any); len(refused) > 0 {
			e.Errorf("the server refused %v", refused)
		}
		a, b := e.Client(), e.Client()
		l := a.Lock("k", e.TTL(60))
		e.redis.Do("ACL", "SETUSER", "app", "-publish", "resetchannels")
		e.wantFinding("rights", holdfast.Warning)
		e.Unlock(l)
		e.Unlock(b.Lock("k", e.TTL(60)))
		otherPrefix := e.openURL(strings.Replace(e.URL, "prefix=app", "prefix=other", 1))
		_, err := otherPrefix.Mutex("k", nil).TryLock(context.Background())
		e.WantErr(err, holdfast.ErrRefused)
		e.WantNotErr(err, holdfast.ErrHeld)
	})
}

// The store needs WAIT only if the replicas option is set.
func TestB141NoNeedForWAIT(t *testing.T) {
	t.Parallel()
	spec := redistest.Spec{Args: []string{"--rename-command", "WAIT", ""}}
	inOwnRedis(t, "redis", spec, func(e *env) {
		if _, err := e.redis.TryDo("WAIT", 0, 0); err == nil || !strings.Contains(err.Error(), "unknown command") {
			e.Errorf("test is ineffective: WAIT = %v, want an unknown command error", err)
		}
		checkBasicOperations(e)
		_, err := holdfast.Open(context.Background(), e.URL+"&replicas=1", nil)
		e.WantErr(err, holdfast.ErrRefused)
		for _, part := range []string{"WAIT", "allow the WAIT command"} {
			if !strings.Contains(fmt.Sprint(err), part) {
				e.Errorf("error does not contain %s: %v", part, err)
			}
		}
	})
}
