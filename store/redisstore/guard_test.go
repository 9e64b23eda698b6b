package redisstore

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// TestGuard: where replicas know the scripts of their master, that for one master is
// still executed by no other.
func TestGuard(t *testing.T) {
	mine, other := dial(t, redistest.Shared(t).URL()), dial(t, redistest.Start(t, redistest.Spec{}).URL())
	info, err := mine.Info(t.Context(), "replication").Result()
	if err != nil {
		t.Fatal(err)
	}
	sc := layouts[HashLayout].acquire.guarded(infoField(info, "master_replid"))
	take := func(rdb *redis.Client) (any, error) {
		if err := rdb.Eval(t.Context(), sc.text, nil).Err(); err != nil { // as replicas get to know it
			t.Fatal(err)
		}
		return rdb.EvalSha(t.Context(), sc.sha, []string{"guarded", "guarded:token"},
			"00000000-0000-0000-0000-000000000000:1", 1000, int64(1)<<53, 0, time.Minute.Milliseconds(), 0).Result()
	}
	if answer, err := take(mine); err != nil || !strings.HasPrefix(fmt.Sprint(answer), "ok ") {
		t.Errorf("the master said %v, %v", answer, err)
	}
	if answer, err := take(other); !redis.HasErrorPrefix(err, "NOSCRIPT") {
		t.Errorf("another server said %v, %v", answer, err)
	}
}
