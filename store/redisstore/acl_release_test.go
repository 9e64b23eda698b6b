package redisstore

import (
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/test/testutil/redistest"
)

// Users have copied the ACL rules that v0.1.0 documents, so they must remain
// sufficient whatever the documents say later.
func TestReleasedPermissionsSuffice(t *testing.T) {
	t.Parallel()
	const common = "app on >PASSWORD ~app:* +time +eval +evalsha +get +set +del +pttl +pexpire " +
		"+publish +subscribe +unsubscribe +ping +type +info +zadd +zremrangebyscore +zrange +zrem +mget +pubsub|numsub"
	for _, c := range []struct{ layout, commands, channels string }{
		{"hash", " +hlen +hkeys +hexists +hset +hdel +hget", " &redisson_lock__channel:{app:* &redisson_lock__channel:app:*"},
		{"string", "", ""},
	} {
		t.Run(c.layout, func(t *testing.T) {
			t.Parallel()
			rule := common + c.commands
			if redistest.AtLeast(6, 2) {
				rule += " resetchannels &app:*" + c.channels
			}
			s := redistest.Start(t, redistest.Spec{ACL: []string{rule}})
			open := func() *holdfast.Client {
				client, err := Open(t.Context(), "redis://app:PASSWORD@"+s.Addr()+"?timeout=20s&prefix=app:&layout="+c.layout, nil)
				if err != nil {
					t.Fatal(err)
				}
				return client
			}
			exerciseStore(t, s, open(), open())
			if log := s.Do("ACL", "LOG").([]any); len(log) > 0 {
				t.Errorf("missing permissions: %v", log)
			}
			if s.Do("GET", "app:{hf:mark}") == nil {
				t.Error("the token mark is not in use")
			}
		})
	}
}
