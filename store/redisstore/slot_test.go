package redisstore

import (
	"errors"
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// TestSlots: the store finds the slot of a key as the servers do.
func TestSlots(t *testing.T) {
	t.Parallel()
	c := redistest.SharedCluster(t)
	for _, key := range []string{
		"", "a", "{", "}", "{}", "{}a", "{a}", "{a}b", "b{a}", "{a}{b}", "{a", "a}", "}{a}", "{a}}", "{{a}}", "{}{a}",
		"ключ", "\x00\xff", strings.Repeat("long", 999),
	} {
		if got, want := int64(slotOf(key)), c.Slot(key); got != want {
			t.Errorf("slot of %.20q: %d, want %d", key, got, want)
		}
	}
}

// TestClosedCluster: a client that its user has closed is told from a node that has
// left the cluster, whose client go-redis closes by itself.
func TestClosedCluster(t *testing.T) {
	t.Parallel()
	rdb := redis.NewClusterClient(&redis.ClusterOptions{Addrs: redistest.SharedCluster(t).Addrs()})
	s, err := NewStore(rdb, nil)
	if err != nil {
		t.Fatal(err)
	}
	if err := s.failure(redis.ErrClosed); !errors.Is(err, driver.ErrUnavailable) {
		t.Errorf("a node that has left: %v, want ErrUnavailable", err)
	}
	if err := rdb.Close(); err != nil {
		t.Fatal(err)
	}
	if err := s.Ping(t.Context()); !errors.Is(err, driver.ErrClosed) {
		t.Errorf("a closed client: %v, want ErrClosed", err)
	}
}
