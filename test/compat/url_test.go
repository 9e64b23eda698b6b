//go:build linux || darwin || freebsd

package compat

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// The same URL must lead to the same directory, or old and new clients would not
// exclude each other.
func TestSQLiteURLs(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	t.Setenv("HOME", dir)
	for _, test := range []struct{ url, stateHome, folder string }{
		{"sqlite:", "", ".local/state/holdfast"},
		{"sqlite:", dir, "holdfast"},
		{"sqlite:relative", "", "relative"},
		{"sqlite:" + dir + "/a%3Fb", "", "a?b"},
		{"sqlite://" + dir + "/slashes?system=false", "", "slashes"},
	} {
		t.Setenv("XDG_STATE_HOME", test.stateHome)
		open(t, test.url, holdfast.Options{})
		if _, err := os.Stat(filepath.Join(test.folder, "locks.db")); err != nil {
			t.Errorf("%s: %v", test.url, err)
		}
	}
}

// TestURLs checks that each scheme and parameter is accepted. The stores' own
// tests cover what they mean.
func TestURLs(t *testing.T) {
	s := redistest.Start(t, redistest.Spec{TLS: true, Unix: true})
	password := filepath.Join(t.TempDir(), "password")
	must(t, os.WriteFile(password, []byte("secret"), 0o600))
	values := map[string]string{
		"HOST":   s.Addr(),
		"HOSTS":  s.Addr() + "," + redistest.NewLink(t, s.Addr()).Addr() + "," + redistest.NewLink(t, s.Addr()).Addr(),
		"SOCKET": s.Socket(), "PASSWORD": password, "CA": s.CAFile(), "CERT": s.CertFile(), "KEY": s.KeyFile(),
	}
	for _, url := range []string{
		"memory:",
		"memory:name",
		"redis://user:p%40ss@$HOST/1?prefix=app:&timeout=5s&token_ttl=1h",
		"redis://:secret@$HOST?layout=hash&tokens=redisson&peers=any",
		"redis://$HOST/?layout=string&tokens=own&peers=none&token_ttl=0",
		"redis://$HOST?layout=string&peers=python-redis-lock&prefix=lock:",
		"redis://$HOST?layout=string&peers=spring&prefix=jobs:",
		"redis://$HOST?replicas=1&replicas_timeout=1s&password_file=$PASSWORD",
		"rediss://$HOST?tls_ca=$CA&tls_cert=$CERT&tls_key=$KEY&tls_server_name=localhost",
		"rediss://$HOST?tls_insecure=true",
		"redis+unix://$SOCKET?db=1",
		"redis+sentinel://$HOSTS/master/1?sentinel_user=user&sentinel_password_file=$PASSWORD",
		"rediss+sentinel://$HOSTS/master",
		"redis+cluster://$HOSTS?publish=both",
		"rediss+cluster://$HOSTS?publish=auto",
		"redlock://$HOSTS/1?max_ttl=1m&quarantine=off",
		"redlocks://$HOSTS?quarantine=on",
	} {
		t.Run(url, func(t *testing.T) {
			open(t, os.Expand(url, func(name string) string { return values[name] }), holdfast.Options{NoPing: true})
		})
	}
}
