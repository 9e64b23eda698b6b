//go:build linux

package main

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"strings"
	"syscall"
	"testing"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/clitest"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// served is a running "holdfast serve", and a browser for it.
type served struct {
	*process
	link    *url.URL
	browser *http.Client
	bearer  string
}

// serve starts a server with more environment variables and flags, and waits for its link.
func (e *testEnv) serve(env []string, flags ...string) *served {
	e.t.Helper()
	p := e.command("holdfast", append([]string{"serve", "--listen", "127.0.0.1:0"}, flags...)...)
	p.Env = append(p.Env, env...)
	p.start()
	if !testutil.Poll(func() bool { return strings.HasSuffix(p.out.String(), "\n") || !alive(p.Process.Pid) }) || p.out.String() == "" {
		e.t.Fatalf("serve printed no link; stderr:\n%s", p.err.String())
	}
	link, err := url.Parse(strings.TrimSpace(p.out.String()))
	servertest.Check(e.t, err)
	jar, err := cookiejar.New(nil)
	servertest.Check(e.t, err)
	return &served{process: p, link: link, browser: &http.Client{Jar: jar, Transport: &http.Transport{}}}
}

// get returns the status and the body of a page, whose address is relative to the link.
func (s *served) get(page string) (int, string) {
	s.t.Helper()
	return s.request(http.MethodGet, page, nil)
}

func (s *served) request(method, page string, form url.Values) (int, string) {
	s.t.Helper()
	u, err := s.link.Parse(page)
	servertest.Check(s.t, err)
	req, err := http.NewRequest(method, u.String(), strings.NewReader(form.Encode()))
	servertest.Check(s.t, err)
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	if s.bearer != "" {
		req.Header.Set("Authorization", "Bearer "+s.bearer)
	}
	resp, err := s.browser.Do(req)
	servertest.Check(s.t, err)
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	servertest.Check(s.t, err)
	return resp.StatusCode, string(body)
}

func (s *served) wantStatus(page string, want int) {
	s.t.Helper()
	if got, body := s.get(page); got != want {
		s.t.Fatalf("GET %s: status %d, want %d:\n%s", page, got, want, body)
	}
}

func (s *served) logIn() {
	s.t.Helper()
	s.wantStatus(s.link.String(), http.StatusOK)
}

// awaitText waits until a page contains text, and returns the page.
func (s *served) awaitText(page, text string) (body string) {
	s.t.Helper()
	if !testutil.Poll(func() bool { _, body = s.get(page); return strings.Contains(body, text) }) {
		s.t.Fatalf("%s does not contain %q:\n%s", page, text, body)
	}
	return body
}

func (s *served) stop(sig syscall.Signal) {
	s.t.Helper()
	s.signal(sig)
	s.wantExit(0)
}

func TestServeSeesAStoreThatIsCreatedLater(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	s := e.serve(nil)
	s.awaitStderr("listening on " + s.link.Host + ", read-only")
	s.wantStatus("/api/v1/locks", http.StatusUnauthorized)
	s.logIn()
	s.awaitText("/metrics", "holdfast_store_up 1")
	if e.exists("state") {
		t.Error("serve created the store")
	}
	e.holdfast("late-job", "--", "sleep", "1000").start()
	s.awaitText("/api/v1/locks", "late-job")
	s.stop(syscall.SIGTERM)
}

func TestServeRevokesOnlyIfAllowed(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	const name = "job\u202e\"quoted\"" // reverses the direction of a terminal's text
	job := e.holdfast(name, "--", "sh", "-c", "echo yes >started; exec sleep 1000").start()
	e.awaitFile("started")
	revoke := func(s *served) int {
		s.logIn()
		var list struct {
			Locks []struct {
				Fingerprint string
				Token       json.Number
			}
		}
		servertest.Check(t, json.Unmarshal([]byte(s.awaitText("/api/v1/locks", "quoted")), &list))
		hold := list.Locks[0]
		status, _ := s.request(http.MethodPost, "/revoke", url.Values{"name": {name}, "fingerprint": {hold.Fingerprint}, "token": {hold.Token.String()}})
		return status
	}
	if got := revoke(e.serve(nil)); got != http.StatusForbidden {
		t.Fatalf("without --allow-revoke: status %d, want 403", got)
	}
	s := e.serve(nil, "--allow-revoke", "--quiet")
	if got := revoke(s); got != http.StatusOK {
		t.Fatalf("with --allow-revoke: status %d, want 200", got)
	}
	job.wantExit(exit.Lost)
	s.awaitStderr(`lock="job\u202e\"quoted\""`)
}

func TestServeWithoutItsStoreShowsNoSecret(t *testing.T) {
	const password, token = "hunter2", "hunter2-is-not-long-enough"
	for _, scheme := range []string{"redis", "postgres", "mysql", "zookeeper", "etcd", "mongodb"} {
		t.Run(scheme, func(t *testing.T) {
			t.Parallel()
			addr := clitest.ClosedAddr(t)
			store := scheme + "://app:" + password + "@" + addr + map[string]string{"postgres": "/db", "mysql": "/db", "zookeeper": "/locks"}[scheme]
			s := newTestEnv(t).serve([]string{"HOLDFAST_STORE=" + store, "HOLDFAST_CONSOLE_TOKEN=" + token + "\n"})
			s.bearer = token
			shown := s.awaitText("/metrics", "holdfast_store_up 0") + s.awaitText("/", addr)
			s.stop(syscall.SIGINT)
			if shown += s.out.String() + s.err.String(); strings.Contains(shown, password) {
				t.Errorf("the output has the password or the token:\n%s", shown)
			}
		})
	}
}

func TestServeDemoOverTLS(t *testing.T) {
	t.Parallel()
	certs := servertest.NewCertificates(t, t.TempDir())
	s := newTestEnv(t).serve([]string{"HOLDFAST_STORE=not a URL"}, "--demo", "--tls-cert", certs.CertFile(), "--tls-key", certs.KeyFile())
	if s.link.Scheme != "https" {
		t.Fatalf("link = %s, want https", s.link)
	}
	config, err := certs.TLSConfig()
	servertest.Check(t, err)
	s.browser.Transport = &http.Transport{TLSClientConfig: config}
	s.logIn()
	s.awaitText("/api/v1/locks", "nightly-backup")
	s.awaitStderr("revoking allowed")
	s.stop(syscall.SIGINT)
}

func TestServeDemoCanBeReadOnly(t *testing.T) {
	t.Parallel()
	newTestEnv(t).serve(nil, "--demo", "--allow-revoke=false").awaitStderr("read-only")
}
