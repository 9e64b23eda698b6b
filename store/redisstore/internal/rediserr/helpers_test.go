package rediserr_test

import (
	"cmp"
	"context"
	"flag"
	"log"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/rediserr"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/redisurl"
)

// TestMain raises the default of -parallel, because the tests mostly wait for servers.
func TestMain(m *testing.M) {
	if err := flag.Set("test.parallel", "4"); err != nil {
		log.Fatal(err)
	}
	m.Run()
}

func noEnv(string) string { return "" }

func classify(err error) error { return rediserr.Classify(err, rediserr.FromURL) }

// A scenario causes one kind of real failure and returns the classified errors. It
// returns nothing if the test ran in a subprocess instead.
type scenario func(*testing.T) []error

// contains reports whether the message of err contains all texts.
func contains(err error, texts ...string) bool {
	return err != nil && !slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(err.Error(), text) })
}

// combine runs several scenarios for the same error.
func combine(all ...scenario) scenario {
	return func(t *testing.T) (errs []error) {
		for _, p := range all {
			errs = append(errs, p(t)...)
		}
		return errs
	}
}

// wantRemedy also checks that each error contains remedy.
func (p scenario) wantRemedy(remedy string) scenario {
	return func(t *testing.T) []error {
		errs := p(t)
		for _, err := range errs {
			if !contains(err, remedy) {
				t.Errorf("got %v, want the remedy %q", err, remedy)
			}
		}
		return errs
	}
}

// requestTo sends one request to url.
func requestTo(url string) scenario {
	return func(t *testing.T) []error { return []error{classify(appendInScript(t.Context(), newClient(t, url)))} }
}

// retryUntil repeats a request until its error contains text. A connection reset can
// arrive before the server's last message.
func retryUntil(t *testing.T, text, url string) []error {
	t.Helper()
	var err error
	testutil.Eventually(t, "the error contains "+text, func() bool {
		err = classify(appendInScript(t.Context(), newClient(t, url)))
		return contains(err, text)
	})
	return []error{err}
}

// deadAddr returns the address of a killed server.
func deadAddr(t *testing.T) string {
	t.Helper()
	s := redistest.Start(t, redistest.Spec{})
	s.Kill()
	return s.Addr()
}

// serve starts a listener that handles and then closes each connection, and returns its
// address.
func serve(t *testing.T, handle func(net.Conn)) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			handle(c)
			_ = c.Close()
		}
	}()
	t.Cleanup(func() {
		_ = l.Close()
		<-done
	})
	return l.Addr().String()
}

// newPlainClient is newClient for a single server.
func newPlainClient(t *testing.T, rawURL string) *redis.Client {
	t.Helper()
	return newClient(t, rawURL).(*redis.Client)
}

// newClient returns the client that Open would use. Its default timeout is long enough
// for a busy machine.
func newClient(t *testing.T, rawURL string) redis.UniversalClient {
	t.Helper()
	config, err := redisurl.Parse(rawURL, noEnv)
	if err != nil {
		t.Fatal(err)
	}
	rdb, master := config.NewClient(cmp.Or(config.Params.Timeout, time.Minute), task.NewGroup())
	if master != nil {
		t.Cleanup(master.Close)
	}
	t.Cleanup(func() { _ = rdb.Close() })
	return rdb
}

const appendScript = "return redis.call('APPEND', KEYS[1], 'x')"

func appendInScript(ctx context.Context, rdb redis.UniversalClient) error {
	return rdb.Eval(ctx, appendScript, []string{"app:key"}).Err()
}

func appendDirectly(ctx context.Context, rdb redis.UniversalClient) error {
	return rdb.Append(ctx, "app:key", "x").Err()
}
