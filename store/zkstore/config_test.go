package zkstore

import (
	"net/url"
	"os"
	"path/filepath"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
)

func TestURLPath(t *testing.T) {
	for path, want := range map[string]string{
		"": "/holdfast/42", "/": "/holdfast/42", "/%2F": "/42", "/locks/orders": "/locks/orders/42", "/locks/": "/locks/42",
	} {
		if c, err := parseURL("zk://127.0.0.1"+path, holdfast.Options{}); err != nil || c.lockPath("42") != want {
			t.Errorf("the path %q gives %q, %v; want %q", path, c.lockPath("42"), err, want)
		}
	}
}

func TestInvalidSettings(t *testing.T) {
	t.Setenv(passwordEnv, "")
	for url, text := range map[string]string{
		"zk:///locks":                        "no host",
		"zk://127.0.0.1/a//b":                "valid ZooKeeper path",
		"zk://127.0.0.1/a/..":                "valid ZooKeeper path",
		"zk://app@127.0.0.1":                 passwordEnv,
		"zk://:secret@127.0.0.1":             "without a user",
		"zk://a:b@127.0.0.1?password_file=f": "both",
		"zk://127.0.0.1?session_timeout=30":  "unit",
		"zk://127.0.0.1?session_timeout=0s":  "must be positive",
		"zk://127.0.0.1?session_timeout=1ms": "too short",
		"zk://127.0.0.1?tls_insecure=true":   "tls=true",
		"zk://127.0.0.1?prefix=a":            "unknown",
	} {
		wantError(t, errOf(parseURL(url, holdfast.Options{})), holdfast.ErrInvalid, text)
	}
	wantError(t, errOf(New(nil, nil)), holdfast.ErrInvalid, "servers")
	wantError(t, errOf(New([]string{"127.0.0.1"}, &Options{Path: "locks"})), holdfast.ErrInvalid, "path")
}

func TestPasswordSources(t *testing.T) {
	p := newPlace(t)
	s, err := NewStore([]string{p.server.Addr()}, &Options{
		Path: p.root, User: "app", Password: "secret", Client: holdfast.Options{Timeout: testutil.Timeout},
	})
	check(t, err)
	defer s.Close(t.Context())
	check(t, s.Init(t.Context(), driver.InitOptions{}))
	file := filepath.Join(t.TempDir(), "password")
	check(t, os.WriteFile(file, []byte("old\n"), 0o600))
	fromFile := openStore(t, withUser(p.url, "app")+"?password_file="+url.QueryEscape(file))
	wantError(t, fromFile.Ping(t.Context()), driver.ErrRefused, "password")
	check(t, os.WriteFile(file, []byte("secret \n"), 0o600))
	check(t, fromFile.Ping(t.Context()))
	t.Setenv(passwordEnv, "secret")
	check(t, openStore(t, withUser(p.url, "app")).Ping(t.Context()))
}
