package quorum_test

import (
	"errors"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// Since is derived from the token, so it is unknown for another library's hold.
func TestRedisForeignHolderSinceUnknown(t *testing.T) {
	t.Parallel()
	q := newRedisQuorum(t, 3, time.Hour, redistest.Spec{})
	q.options.Layout = redisstore.StringLayout
	c := q.client(clientConfig{})
	for _, s := range q.servers {
		s.Do("SET", "foreign", "another-library", "EX", "3600")
	}
	h, err := c.Holder(t.Context(), "foreign")
	if err != nil || !h.Foreign || !h.Since.IsZero() {
		t.Errorf("Holder = %+v, %v; want a foreign holder with zero Since", h, err)
	}

	l := q.lock(c, "own", nil)
	defer q.unlock(l)
	h, err = c.Holder(t.Context(), "own")
	if want := time.UnixMicro(l.Token()); err != nil || !h.Since.Equal(want) {
		t.Errorf("Holder = %+v, %v; want Since %v", h, err, want)
	}
}

// A node that gets a hold back may have voted for greater tokens, or may have a new floor.
func TestRedisLeaderKeepsItsTokenOnRepairedNodes(t *testing.T) {
	t.Parallel()
	q := newRedisQuorum(t, 3, time.Hour, redistest.Spec{Clock: true})
	c, observer := q.client(clientConfig{}), q.client(clientConfig{})
	l, err := c.Election("n", &holdfast.ElectionOptions{TTL: 10 * time.Minute}).Campaign(t.Context(), "a")
	q.must(err)
	defer l.Unlock()
	extend := func() { q.must(l.Extend(t.Context(), 10*time.Minute)) }
	onAll := func() bool {
		extend()
		return q.owner(0, "n") != "" && q.ownedOnAll("n", q.owner(0, "n"))
	}
	testutil.Eventually(t, "every server has the lock", onAll)
	for _, s := range q.servers[:2] {
		s.Do("INCRBY", "{n}:hf:token", 1000)
		s.Do("DEL", "n")
		testutil.Eventually(t, "the server has the lock again", onAll)
	}
	for minutes := 0; minutes <= 15; minutes += 5 {
		if got, err := observer.Election("n", nil).Leader(t.Context()); got.Token != l.Token() {
			t.Fatalf("after %d minutes, Leader = %+v, %v; want token %d", minutes, got, err, l.Token())
		}
		for _, s := range q.servers[:2] {
			s.Skew(5 * time.Minute)
		}
		extend()
	}
	h, err := observer.Holder(t.Context(), "n")
	q.must(err)
	q.must(observer.Revoke(t.Context(), h, nil))
	if err := l.Extend(t.Context(), 20*time.Minute); !errors.Is(err, holdfast.ErrRevoked) {
		t.Errorf("Extend = %v, want ErrRevoked", err)
	}
	if h, err := observer.Holder(t.Context(), "n"); h.Token != l.Token() {
		t.Errorf("after the revocation, Holder = %+v, %v; want token %d", h, err, l.Token())
	}
}
