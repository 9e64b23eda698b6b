package redisstore

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/internal/storetest"
)

// The documented ACL is sufficient. ACL LOG records every denial, even one that a script
// ignores.
func TestDocumentedPermissionsSuffice(t *testing.T) {
	t.Parallel()
	rule := "app reset resetchannels on >PASSWORD " + strings.Join(redistest.Permissions(t, "../../docs/stores/redis.md", "hash"), " ")
	for query, extraRules := range map[string]string{
		"":                 "",
		"&peers=none":      "",
		"&layout=string":   "",
		"&tokens=redisson": " ~redisson_lock_token:*",
	} {
		t.Run(query, func(t *testing.T) {
			t.Parallel()
			s := redistest.Start(t, redistest.Spec{ACL: []string{rule + extraRules}})
			open := func() *holdfast.Client {
				c, err := Open(t.Context(), "redis://app:PASSWORD@"+s.Addr()+"?timeout=20s&prefix=app:"+query, nil)
				if err != nil {
					t.Fatal(err)
				}
				return c
			}
			exerciseStore(t, s, open(), open())
			if log := s.Do("ACL", "LOG").([]any); len(log) > 0 {
				t.Errorf("missing permissions: %v", fmt.Sprint(log...))
			}
		})
	}
}

// exerciseStore acquires, waits for, extends, releases, lists and revokes a lock, and
// closes both clients.
func exerciseStore(t *testing.T, s *redistest.Server, a, b *holdfast.Client) {
	t.Helper()
	ctx := t.Context()
	first, err := a.Mutex("name", nil).Lock(ctx)
	if err != nil {
		t.Fatal(err)
	}
	locked := make(chan *holdfast.Lease)
	go func() {
		l, err := b.Mutex("name", nil).Lock(ctx)
		if err != nil {
			t.Error(err)
		}
		locked <- l
	}()
	testutil.Eventually(t, "the waiter has subscribed", func() bool {
		for _, channel := range s.Do("PUBSUB", "CHANNELS").([]any) {
			if !strings.Contains(channel.(string), "clients") {
				return true
			}
		}
		return false
	})
	if err := first.Extend(ctx, time.Minute); err != nil { // uses the renew script
		t.Error(err)
	}
	if err := storetest.Unlock(first); err != nil {
		t.Error(err)
	}
	second := <-locked
	if second == nil {
		return
	}
	var holders []holdfast.Holder
	testutil.Eventually(t, "the hold is listed", func() bool {
		if holders, err = a.Holders(ctx); err != nil {
			t.Fatal(err)
		}
		return len(holders) == 1
	})
	if err := a.Revoke(ctx, holders[0], nil); err != nil {
		t.Error(err)
	}
	<-second.Context().Done()
	_ = second.Unlock() // the lease was revoked
	for _, c := range []*holdfast.Client{a, b} {
		if err := c.Close(ctx); err != nil {
			t.Error(err)
		}
	}
}
