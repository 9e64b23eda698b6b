package redisstore_test

import (
	"context"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// TestKeys: docs/compatibility.md names each key and channel in use, and which of them
// have no TTL.
func TestKeys(t *testing.T) {
	t.Parallel()
	doc, err := os.ReadFile("../../docs/compatibility.md")
	if err != nil {
		t.Fatal(err)
	}
	_, table, _ := strings.Cut(string(doc), "# Redis keys")
	table, _, _ = strings.Cut(table, "\n## ")
	documented := map[string]bool{}
	for _, m := range regexp.MustCompile("`([^` ]+)`").FindAllStringSubmatch(table, -1) {
		documented[m[1]] = true
	}
	for _, c := range []struct {
		parameters string
		forever    string // a key without a TTL
	}{
		{"layout=hash", ""},
		{"layout=string", ""},
		{"peers=none", ""},
		{"tokens=redisson", "redisson_lock_token"},
		{"token_ttl=0", ":hf:token"},
	} {
		for _, name := range []string{"job", "{job}"} {
			t.Run(c.parameters+" "+name, func(t *testing.T) {
				t.Parallel()
				s := redistest.Start(t, redistest.Spec{})
				a, b := usedOnce(t, s, c.parameters, name), usedOnce(t, s, c.parameters, name)
				keys, channels := s.Do("KEYS", "*").([]any), s.Do("PUBSUB", "CHANNELS").([]any)
				for i, k := range append(keys, channels...) {
					form := strings.NewReplacer("p:"+name, "LOCK", "p:", "PREFIX", a, "CLIENT", b, "CLIENT").Replace(k.(string))
					if !documented[form] {
						t.Errorf("%q, that is %s, is not in docs/compatibility.md", k, form)
					}
					if i >= len(keys) {
						continue
					}
					forever := c.forever != "" && strings.Contains(k.(string), c.forever)
					if pttl := s.Do("PTTL", k).(int64); (pttl < 0) != forever {
						t.Errorf("the TTL of %q is %d ms; it shall live for ever: %v", k, pttl, forever)
					}
				}
				if len(keys) < 4 || len(channels) < 2 {
					t.Errorf("keys %q and channels %q: want a lock, a counter, an index and a record; a lock's and a client's", keys, channels)
				}
			})
		}
	}
}

// usedOnce makes a client take a name or wait for it, until its record and its
// subscriptions are there, and returns its id.
func usedOnce(t *testing.T, s *redistest.Server, parameters, name string) string {
	t.Helper()
	locks := reach(t, s.URL()+"?prefix=p:&"+parameters, nil)
	before := len(s.Do("PUBSUB", "CHANNELS").([]any))
	ctx, cancel := context.WithCancel(t.Context())
	over := make(chan struct{})
	go func() {
		defer close(over)
		_ = locks.Do(ctx, name, func(ctx context.Context, _ *holdfast.Lease) error {
			<-ctx.Done()
			return nil
		})
	}()
	t.Cleanup(func() {
		cancel()
		<-over
		_ = locks.Close(context.Background())
	})
	testutil.Eventually(t, "the client has subscribed", func() bool { return len(s.Do("PUBSUB", "CHANNELS").([]any)) != before })
	return locks.ID()
}
