package integration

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

// TestKeysAreDocumented checks that store/FORMATS.md lists every key and channel in
// use, and that only the expected keys have no TTL.
func TestKeysAreDocumented(t *testing.T) {
	t.Parallel()
	doc, err := os.ReadFile("../../FORMATS.md")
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
		persistent string // matches the key that has no TTL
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
				a, b := startClient(t, s, c.parameters, name), startClient(t, s, c.parameters, name)
				keys, channels := s.Do("KEYS", "*").([]any), s.Do("PUBSUB", "CHANNELS").([]any)
				for i, k := range append(keys, channels...) {
					form := strings.NewReplacer("p:"+name, "LOCK", "p:", "PREFIX", a, "CLIENT", b, "CLIENT").Replace(k.(string))
					form = regexp.MustCompile(`queue:\w+$`).ReplaceAllString(form, "queue:INBOX")
					if !documented[form] {
						t.Errorf("%q (pattern %s) is not in store/FORMATS.md", k, form)
					}
					if i >= len(keys) {
						continue
					}
					persistent := c.persistent != "" && strings.Contains(k.(string), c.persistent) || form == "PREFIX{hf:mark}" || form == "PREFIX{hf:epoch}:life"
					if pttl := s.Do("PTTL", k).(int64); (pttl < 0) != persistent {
						t.Errorf("PTTL of %q = %d, want persistent = %v", k, pttl, persistent)
					}
				}
				if len(keys) < 4 || len(channels) < 2 {
					t.Errorf("keys %q, channels %q; want a lock, a counter, a registry index and record, a release channel and a client channel", keys, channels)
				}
			})
		}
	}
}

// startClient starts a client that holds or waits for a lock until the test ends. It
// returns the client's ID once the client has registered and subscribed.
func startClient(t *testing.T, s *redistest.Server, parameters, name string) string {
	t.Helper()
	locks := mustOpen(t, s.URL()+"?prefix=p:&"+parameters, nil)
	before := len(s.Do("PUBSUB", "CHANNELS").([]any))
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() {
		defer close(done)
		_ = locks.Do(ctx, name, func(ctx context.Context, _ *holdfast.Lease) error {
			<-ctx.Done()
			return nil
		})
	}()
	t.Cleanup(func() {
		cancel()
		<-done
		_ = locks.Close(context.Background())
	})
	testutil.Eventually(t, "the client has subscribed", func() bool { return len(s.Do("PUBSUB", "CHANNELS").([]any)) != before })
	return locks.ID()
}
