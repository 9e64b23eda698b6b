package script

import (
	"reflect"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/dial"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/serverinfo"
)

func newClient(t *testing.T, s *redistest.Server) *redis.Client {
	rdb := dial.NewClient(&redis.Options{Addr: s.Addr()}, time.Minute)
	t.Cleanup(func() { _ = rdb.Close() })
	return rdb
}

// A guarded script runs only on its master, even if another server has it cached.
func TestGuard(t *testing.T) {
	master, other := newClient(t, redistest.Shared(t)), newClient(t, redistest.Start(t, redistest.Spec{}))
	info, err := master.Info(t.Context(), "replication").Result()
	if err != nil {
		t.Fatal(err)
	}
	sc := NewSet(Config{}).Batch.GuardedBy(serverinfo.Parse(info)["master_replid"])
	acquire := func(rdb *redis.Client) (int64, error) {
		if err := rdb.ScriptLoad(t.Context(), sc.Text()).Err(); err != nil { // caches the script, as replication would
			t.Fatal(err)
		}
		return rdb.EvalSha(t.Context(), sc.SHA(), []string{"guarded", "guarded:token", "guarded:queue"},
			0, "", "PUBLISH", 1, "00000000-0000-0000-0000-000000000000:1", 1000, int64(1)<<53, 0, "").Int64()
	}
	if reply, err := acquire(master); err != nil || reply <= 0 {
		t.Errorf("on the master: got %v, %v; want a grant", reply, err)
	}
	if reply, err := acquire(other); !redis.HasErrorPrefix(err, "NOSCRIPT") {
		t.Errorf("on another server: got %v, %v; want NOSCRIPT", reply, err)
	}
}

// Scripts are assembled on first use, so a mistake in a rare one would otherwise go unnoticed.
func TestEveryScriptCompiles(t *testing.T) {
	rdb := newClient(t, redistest.Shared(t))
	scripts := []Script{Record, KeepRecord, Unregister, RunID, Refresh, Epoch, Status, Role, Clock, Standing, Admit, Withdraw, Index, GetValue, PutValue}
	var collect func(reflect.Value)
	collect = func(v reflect.Value) {
		if s, ok := v.Interface().(Script); ok {
			scripts = append(scripts, s)
			return
		}
		for _, field := range v.Fields() {
			collect(field)
		}
	}
	collect(reflect.ValueOf(NewSet(Config{})))
	collect(reflect.ValueOf(NewSet(Config{StringLayout: true})))
	for i, s := range scripts {
		if sha, err := rdb.ScriptLoad(t.Context(), s.Text()).Result(); err != nil || sha != s.SHA() {
			t.Errorf("script %d: got %q, %v; want %q", i, sha, err, s.SHA())
		}
	}
}
