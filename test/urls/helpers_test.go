package urls

import (
	"context"
	"errors"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9/logging"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
)

var dnsQueries atomic.Int64

func TestMain(m *testing.M) {
	// Generated host names must not reach a real resolver.
	net.DefaultResolver = &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
		dnsQueries.Add(1)
		return nil, errors.New("no DNS in tests")
	}}
	logging.Disable()
	for _, name := range []string{"REDIS_USER", "REDIS_PASSWORD", "SENTINEL_USER", "SENTINEL_PASSWORD"} {
		os.Unsetenv("HOLDFAST_" + name)
	}
	dir, err := os.MkdirTemp("", "urls")
	if err != nil {
		panic(err)
	}
	defer os.RemoveAll(dir)
	replaceCloudSettings(dir)
	m.Run()
}

// replaceCloudSettings keeps the stores from the machine's own cluster and AWS account.
func replaceCloudSettings(dir string) {
	for _, variable := range os.Environ() {
		if name, _, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "AWS_") || strings.HasPrefix(name, "KUBE") {
			os.Unsetenv(name)
		}
	}
	for name, value := range map[string]string{
		"HOME": dir, "USERPROFILE": dir, "KUBECONFIG": "testdata/kubeconfig",
		"AWS_CONFIG_FILE": filepath.Join(dir, "none"), "AWS_SHARED_CREDENTIALS_FILE": filepath.Join(dir, "none"),
		"AWS_ACCESS_KEY_ID": "dummy", "AWS_SECRET_ACCESS_KEY": "dummy", "AWS_REGION": "us-east-1",
		"AWS_ENDPOINT_URL": "http://127.0.0.1:1", "AWS_EC2_METADATA_DISABLED": "true",
	} {
		os.Setenv(name, value)
	}
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func open(t *testing.T, url string) *holdfast.Client {
	t.Helper()
	return openWith(t, url, holdfast.Options{})
}

// openLater returns a client that has read the URL's files, but has not connected yet.
func openLater(t *testing.T, url string) *holdfast.Client {
	t.Helper()
	return openWith(t, url, holdfast.Options{NoPing: true})
}

func openWith(t *testing.T, url string, o holdfast.Options) *holdfast.Client {
	t.Helper()
	o.Timeout = testutil.Timeout
	c, err := holdfast.Open(t.Context(), url, &o)
	if err != nil {
		t.Fatalf("Open(%q): %v", url, err)
	}
	t.Cleanup(func() { c.Close(context.Background()) })
	return c
}

func mutex(c *holdfast.Client, name string) *holdfast.Mutex {
	return c.Mutex(name, &holdfast.MutexOptions{TTL: time.Minute})
}

// sameLocks checks that a lock that is held through the first URL excludes the others.
func sameLocks(t *testing.T, first string, others ...string) {
	t.Helper()
	lease, err := mutex(open(t, first), t.Name()).TryLock(t.Context())
	must(t, err)
	defer func() { must(t, lease.Unlock()) }()
	for _, url := range others {
		second, err := mutex(open(t, url), t.Name()).TryLock(t.Context())
		if err == nil {
			must(t, second.Unlock())
		}
		if !errors.Is(err, holdfast.ErrHeld) {
			t.Errorf("TryLock through %q: %v, want ErrHeld", url, err)
		}
	}
}

// rejected checks that each URL is invalid, with the cause and without the secret.
func rejected(t *testing.T, cause string, urls ...string) {
	t.Helper()
	for _, url := range urls {
		err := check(holdfast.Open, url)
		if !errors.Is(err, holdfast.ErrInvalid) || !strings.Contains(err.Error(), cause) || leaks(err.Error()) {
			t.Errorf("Open(%q) = %v; want ErrInvalid with %q and no secret", url, err, cause)
		}
	}
}

// check returns the error of opening a URL without any request to the store.
func check(open holdfast.Opener, url string) error {
	c, err := open(context.Background(), url, &holdfast.Options{NoPing: true})
	if err == nil {
		c.Close(context.Background())
	}
	return err
}

const secret = "s3cr3t"

func leaks(s string) bool { return strings.Contains(strings.ToLower(s), secret) }

func readFile(t *testing.T, path string) string {
	t.Helper()
	b, err := os.ReadFile(path)
	must(t, err)
	return string(b)
}

func writeFile(t *testing.T, path, content string) {
	t.Helper()
	must(t, os.WriteFile(path, []byte(content), 0o600))
}

func tempFile(t *testing.T, content string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	writeFile(t, path, content)
	return path
}
