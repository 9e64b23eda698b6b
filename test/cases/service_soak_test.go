//go:build soak && unix

package cases_test

import (
	"bytes"
	"context"
	"fmt"
	"net/url"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// everyday is what happens to locks on any day: it works on each server that has
// what Holdfast needs.
func everyday(w *world) {
	w.Helper()
	a, b := w.client(), w.client()
	l := a.lock("k", w.ttl(8))
	b.refused("k")
	p := b.queue(context.Background(), "k", w.within(8, 60))
	w.is(l.Extend(context.Background(), w.s(9)), nil)
	w.throughout(w.s(10), "the hold is renewed", func() bool { return l.Check() == nil })
	w.unlock(l)
	lb := p.gets(w.s(3)) // by a message, or by looking twice a second
	w.unlock(lb)
	if lb.Token() <= l.Token() {
		w.Errorf("token %d after %d", lb.Token(), l.Token())
	}
	w.unlock(a.lock("k", &holdfast.MutexOptions{TTL: w.s(8), AtLeast: w.s(2)}))
	b.refused("k")
	w.unlock(b.lock("k", w.fixed(8)))
	if !w.nothing() {
		w.Errorf("%v is left", w.redis.locks())
	}
	c := w.opened(w.url)
	w.is(c.Do(context.Background(), "k", func(context.Context, *holdfast.Lease) error { return nil }), nil)
	w.is(c.Close(context.Background()), nil)
}

// A service whose scripts may not ask for the time, or which lacks whatever locks
// can do without, grants, keeps and frees them all the same.
func TestB105CommandsRefusedInScripts(t *testing.T) {
	t.Parallel()
	for _, layout := range []redisstore.Layout{redisstore.HashLayout, redisstore.StringLayout} {
		inRealTime(t, "time "+string(layout), func(w *world) {
			s := redistest.Start(w, redistest.Spec{Args: []string{"--rename-command", "TIME", "emit"}})
			if _, err := s.TryDo("EVAL", "return redis.call('TIME')", 0); err == nil {
				w.Error("the server tells scripts the time: this case shows nothing")
			}
			w.serve(&server{Server: s, layout: layout, prefix: "app:", addr: w.front(s.Addr(), emit)})
			everyday(w)
			w.diagnosed("scripts", holdfast.Warning)
			w.takenByALateCopy()
		})
	}
	inOwnRedis(t, "optional", redistest.Spec{}, func(w *world) {
		w.redis.Do(append([]any{"ACL", "SETUSER", "app", "on", ">pw", "~*", "&*", "+@all"}, optional()...)...)
		w.redis.user = url.UserPassword("app", "pw")
		w.url = w.redis.url(w.redis.addr)
		everyday(w)
	})
}

// takenByALateCopy shows the price: a copy of an acquire that arrives past its time
// takes the lock, for one TTL.
func (w *world) takenByALateCopy() {
	w.Helper()
	a := w.linked()
	a.link.Record()
	a.lock("late", w.fixed(8))
	w.remove("late")
	w.pass(w.s(4)) // the request had to run within a third of its TTL
	a.link.Replay(w.redis.key("late"))
	if !w.held("late") || !w.bounded("late", w.s(8)) {
		w.Errorf("after the late copy: %+v", w.holding("late"))
	}
	w.unlock(w.client().begin(context.Background(), "late", w.ttl(8)).gets(w.s(8)))
}

// optional takes away what docs/stores/redis.md says locks can do without.
func optional() (rights []any) {
	for _, command := range words("info publish subscribe unsubscribe pubsub type hget zadd zremrangebyscore zrange zrem mget") {
		rights = append(rights, "-"+command)
	}
	return rights
}

func as(said []byte) []byte { return said }

// emit is for a server that does not answer TIME: there it is called EMIT.
func emit() (requests, replies tamper) {
	return func(said []byte) []byte {
		return bytes.ReplaceAll(said, []byte("*1\r\n$4\r\ntime\r\n"), []byte("*1\r\n$4\r\nemit\r\n"))
	}, as
}

// A user whose rights end with the prefix, as the documentation lists them, can
// do everything; and a right that is missing to tell others does not block a
// release.
func TestB139RightsForThePrefix(t *testing.T) {
	t.Parallel()
	doc, err := os.ReadFile("../../docs/stores/redis.md")
	if err != nil {
		t.Fatal(err)
	}
	rules := regexp.MustCompile(`(?s)ACL SETUSER app reset on '>PASSWORD' (.*?)\n`+"```").FindAllStringSubmatch(string(doc), -1)
	if len(rules) != 2 {
		t.Fatalf("docs/stores/redis.md has %d rules for access, want one for each layout", len(rules))
	}
	inOwnRedis(t, "redis", redistest.Spec{}, func(w *world) {
		rule := rules[0][1]
		if w.redis.layout == redisstore.StringLayout {
			rule = rules[1][1]
		}
		grant := []any{"ACL", "SETUSER", "app", "reset", "on", ">PASSWORD"}
		for _, right := range strings.Fields(strings.NewReplacer("\\\n", " ", "'", "").Replace(rule)) {
			grant = append(grant, right)
		}
		w.redis.Do(grant...)
		w.redis.Do("ACL", "LOG", "RESET")
		w.serve(&server{
			Server: w.redis.Server, layout: w.redis.layout, prefix: "app:", addr: w.redis.addr,
			user: url.UserPassword("app", "PASSWORD"),
		})
		everyday(w)
		if refused := w.redis.Do("ACL", "LOG").([]any); len(refused) > 0 {
			w.Errorf("the server refused %v", refused)
		}
		a, b := w.client(), w.client()
		l := a.lock("k", w.ttl(60))
		w.redis.Do("ACL", "SETUSER", "app", "-publish", "resetchannels")
		w.diagnosed("rights", holdfast.Warning)
		w.unlock(l)
		w.unlock(b.lock("k", w.ttl(60)))
		elsewhere := w.opened(strings.Replace(w.url, "prefix=app", "prefix=other", 1))
		_, err := elsewhere.Mutex("k", nil).TryLock(context.Background())
		w.is(err, holdfast.ErrRefused)
		w.isnt(err, holdfast.ErrHeld)
	})
}

// A service without WAIT is one like any other, unless an option needs it.
func TestB141NoNeedForWAIT(t *testing.T) {
	t.Parallel()
	spec := redistest.Spec{Args: []string{"--rename-command", "WAIT", ""}}
	inOwnRedis(t, "redis", spec, func(w *world) {
		if _, err := w.redis.TryDo("WAIT", 0, 0); err == nil || !strings.Contains(err.Error(), "unknown command") {
			w.Errorf("WAIT says %v: this case shows nothing", err)
		}
		everyday(w)
		_, err := holdfast.Open(context.Background(), w.url+"&replicas=1", nil)
		w.is(err, holdfast.ErrRefused)
		for _, part := range []string{"WAIT", "leave out replicas"} {
			if !strings.Contains(fmt.Sprint(err), part) {
				w.Errorf("the error does not say %s: %v", part, err)
			}
		}
	})
}
