package quorum_test

import (
	"testing"
	"time"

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
