//go:build unix

package kubeconfig

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil/k8stest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// withPlugin returns a query whose plugin runs a shell script in dir.
func withPlugin(t *testing.T, dir, script string) Query {
	return Query{File: k8stest.WriteKubeconfig(t, dir, local+", extensions: [{name: "+pluginGroup+"exec, extension: {audience: x}}]", fmt.Sprintf(
		"exec: {apiVersion: %sv1beta1, provideClusterInfo: true, command: sh, args: [-c, %q, --secret=hunter2-a], env: [{name: DIR, value: %q}, {name: KEY, value: hunter2-b}]}",
		pluginGroup, `cd "$DIR"; `+script, dir))}
}

// issue writes the file "reply", with a token for an hour.
func issue(t *testing.T, dir, token string) {
	servertest.WriteFile(t, dir, "reply", fmt.Sprintf(`{"status":{"token":%q,"expirationTimestamp":%q}}`, token, time.Now().Add(time.Hour).Format(time.RFC3339)))
}

func content(dir, name string) string {
	b, _ := os.ReadFile(filepath.Join(dir, name))
	return string(b)
}

func TestPluginLearnsOfTheCluster(t *testing.T) {
	dir := t.TempDir()
	issue(t, dir, "a")
	_, err := open(t, withPlugin(t, dir, `echo "$KUBERNETES_EXEC_INFO" >info; cat reply`), nil)
	servertest.Check(t, err)
	for _, want := range []string{`/v1beta1"`, `"interactive":false`, `"server":"https://127.0.0.1:1"`, `"config":{"audience":"x"}`} {
		if got := content(dir, "info"); !strings.Contains(got, want) {
			t.Errorf("%s is not in %s", want, got)
		}
	}
}

func TestPluginFailureShowsNoSecret(t *testing.T) {
	for script, want := range map[string]string{
		`echo hunter2; echo "session expired: $0 $KEY" >&2; exit 3`:   "exit status 3: session expired",
		`printf %s "$KEY" | sed 's/./&=/g' | tr = '\000' >&2; exit 3`: "exit status 3; log in",
		`echo hunter2`: "no ExecCredential",
		`echo {}`:      "no ExecCredential",
	} {
		_, err := open(t, withPlugin(t, t.TempDir(), script), nil)
		if !errors.Is(err, driver.ErrRefused) || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%s: %v", script, err)
		}
	}
}

func TestPluginThatCannotReachItsProviderIsAnOutage(t *testing.T) {
	for complaint, want := range map[string]error{
		"oidc discovery: dial tcp 127.0.0.1:1: connect: connection refused": driver.ErrUnavailable,
		"cannot fetch token: 503 Service Unavailable\nResponse: later":      driver.ErrUnavailable,
		"Could not connect to the endpoint URL":                             driver.ErrUnavailable,
		"cannot fetch token: 400 Bad Request":                               driver.ErrRefused,
	} {
		if _, err := open(t, withPlugin(t, t.TempDir(), "echo '"+complaint+"' >&2; exit 1"), nil); !errors.Is(err, want) {
			t.Errorf("got %v, want %v", err, want)
		}
	}
}

func TestPluginRunsAheadOfExpiryAndAgainAfterAFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		issue(t, dir, "first")
		s, err := open(t, withPlugin(t, dir, "printf x >>runs; cat reply && rm reply"), nil)
		servertest.Check(t, err)
		want := func(token, runs string) {
			t.Helper()
			if got, ran := s.Current().Token, content(dir, "runs"); got != token || ran != runs {
				t.Errorf("token %s after the runs %s; want %s after %s", got, ran, token, runs)
			}
		}
		s.Replace(t.Context(), s.Current()) // too soon
		want("first", "x")
		time.Sleep(31 * time.Minute)
		want("first", "xx")
		issue(t, dir, "second")
		time.Sleep(15 * time.Minute)
		want("second", "xxx")
	})
}

func TestSlowPluginOutlivesTheRequestsThatWaitForIt(t *testing.T) {
	dir := t.TempDir()
	issue(t, dir, "first")
	s, err := open(t, withPlugin(t, dir, "printf x >>runs; until [ -s reply ]; do sleep 0.01; done; cat reply; rm reply"), nil)
	servertest.Check(t, err)
	s.pause = time.Time{}
	first := s.Current()
	for range 3 {
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Millisecond)
		_, err := s.Replace(ctx, first)
		cancel()
		if !errors.Is(err, driver.ErrUnavailable) || s.Current() != first {
			t.Fatalf("Replace: %v", err)
		}
	}
	issue(t, dir, "second")
	if next, err := s.Replace(t.Context(), first); err != nil || next.Token != "second" || next.HTTP != first.HTTP || content(dir, "runs") != "xx" {
		t.Errorf("Replace = %+v, %v after the runs %s", next, err, content(dir, "runs"))
	}
}

func TestOpenEndsAPluginWithItsContext(t *testing.T) {
	q := withPlugin(t, t.TempDir(), "exec sleep 100")
	q.Getenv = func(string) string { return "" }
	c, err := Load(q)
	servertest.Check(t, err)
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
	defer cancel()
	start := time.Now()
	if _, err := Open(ctx, c); !errors.Is(err, context.DeadlineExceeded) || time.Since(start) >= pluginLimit {
		t.Errorf("Open: %v after %v", err, time.Since(start))
	}
}

// "holdfast run" collects all of its children, as does the kernel while SIGCHLD is ignored.
func TestPluginCountsWithoutItsExitStatus(t *testing.T) {
	signal.Ignore(syscall.SIGCHLD)
	defer signal.Notify(make(chan os.Signal, 1), syscall.SIGCHLD) // Reset does not undo Ignore.
	dir := t.TempDir()
	issue(t, dir, "issued")
	for script, want := range map[string]string{"cat reply": "default issued", "echo session expired >&2; exit 1": "session expired"} {
		if got := summary(open(t, withPlugin(t, dir, script), nil)); !strings.Contains(got, want) {
			t.Errorf("%s: %s", script, got)
		}
	}
}

func TestPluginLeadsItsOwnGroup(t *testing.T) {
	dir := t.TempDir()
	issue(t, dir, "a")
	_, err := open(t, withPlugin(t, dir, "kill -s 0 -- -$$ && cat reply"), nil)
	servertest.Check(t, err)
}
