package s3store

import (
	"context"
	"os"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/internal/storetest"
	"github.com/holdfast-go/holdfast/store/kvstore"
)

const secret = "dummy-secret"

var must = servertest.Check

// TestMain keeps the SDK away from the machine's settings, and from any address but a reserved one.
func TestMain(m *testing.M) {
	for _, v := range os.Environ() {
		if name, _, _ := strings.Cut(v, "="); strings.HasPrefix(name, "AWS_") || name == passwordEnv {
			os.Unsetenv(name)
		}
	}
	addr, err := servertest.ReserveAddr()
	if err != nil {
		panic(err)
	}
	for name, value := range map[string]string{
		"AWS_EC2_METADATA_DISABLED": "true", "AWS_ENDPOINT_URL": "http://" + addr,
		"AWS_CONFIG_FILE": os.DevNull, "AWS_SHARED_CREDENTIALS_FILE": os.DevNull,
		"AWS_ACCESS_KEY_ID": "env", "AWS_SECRET_ACCESS_KEY": secret,
	} {
		os.Setenv(name, value)
	}
	m.Run()
}

func backendAt(tb testing.TB, url string) *backend {
	tb.Helper()
	s, err := parseURL(url, os.Getenv)
	must(tb, err)
	s.Client.Timeout = testutil.Timeout
	cfg, err := s.loadAWS(tb.Context())
	must(tb, err)
	b, err := newBackend(cfg, s)
	must(tb, err)
	tb.Cleanup(func() { b.Close(context.Background()) })
	return b
}

func tryOpen(t *testing.T, url string) (*holdfast.Client, error) {
	c, err := holdfast.Open(t.Context(), url, &holdfast.Options{Timeout: testutil.Timeout})
	if err == nil {
		t.Cleanup(func() { c.Close(context.Background()) })
	}
	return c, err
}

func open(t *testing.T, url string) *holdfast.Client {
	t.Helper()
	c, err := tryOpen(t, url)
	must(t, err)
	return c
}

func cycle(t *testing.T, c *holdfast.Client, name string) error {
	lease, err := c.Mutex(name, nil).TryLock(t.Context())
	if err != nil {
		return err
	}
	return storetest.Unlock(lease)
}

func create(t *testing.T, b *backend, name string) (kvstore.Item, error) {
	return b.Put(t.Context(), kvstore.Write{Old: kvstore.Item{Key: b.Key(kvstore.Locks, name)}, Data: []byte("{}")})
}

var wantError = testutil.WantError(secret)

// wantFindings compares the doctor's findings that are not fine, such as "lifecycle=critical".
func wantFindings(t *testing.T, b *backend, want string) {
	t.Helper()
	findings, err := b.Diagnose(t.Context())
	must(t, err)
	var got []string
	for _, f := range findings {
		if f.Severity.String() != "fine" {
			got = append(got, f.Check+"="+f.Severity.String())
		}
	}
	if strings.Join(got, " ") != want {
		t.Errorf("got %+v, want %q", findings, want)
	}
}
