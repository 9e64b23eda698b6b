package console_test

import (
	"bufio"
	"cmp"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"html"
	"io"
	"net"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/console"
	"github.com/holdfast-go/holdfast/store/memstore"
)

func TestBadRequests(t *testing.T) {
	inBubble(t, func(e *env) {
		e.start(console.Options{AllowRevoke: true})
		e.get("/nothing").status(404)
		e.get("/api/v2/locks").status(404).shows(`{"error":`)
		e.get("/logout").status(405).shows("use POST")
		e.post("/api/v1/locks", nil).status(405).shows("use GET")
		e.do(authorized(request("HEAD", "/", nil))).status(200)
		e.get("/?q=" + strings.Repeat("x", 9000)).status(414)
		large := url.Values{"token": {strings.Repeat("x", 17000)}}
		e.post("/revoke", large).status(413)
		chunked := request("POST", "/login", large)
		chunked.ContentLength = -1
		e.do(chunked).status(413)
		for target, want := range map[string]string{
			"/?q=%zz":                "URL-encode",
			"/?sort=size":            "use name, kind",
			"/?page=-1":              "whole number",
			"/api/v1/locks?limit=x":  "whole number",
			"/api/v1/locks?offset=x": "whole number",
			"/lock":                  "add ?name=",
			"/lock?name=a%00b":       "control character",
			"/api/v1/lock?name=%FF":  "not UTF-8",
		} {
			e.get(target).status(400).shows(want)
		}
		e.console.Close()
		e.get("/").status(503).shows("closed")
	})
}

func TestSecurityHeaders(t *testing.T) {
	inBubble(t, func(e *env) {
		e.start(console.Options{})
		login := e.do(request("GET", "/", nil))
		for _, r := range []reply{login, e.get("/"), e.get("/nothing"), e.get("/api/v1/locks"), e.get("/" + console.LoginPath(token))} {
			r.omits("unsafe-", "https://")
			for header, want := range map[string]string{
				"Content-Security-Policy": "default-src 'none'", "X-Content-Type-Options": "nosniff",
				"Referrer-Policy": "no-referrer", "Cache-Control": "no-store",
			} {
				if got := r.Header().Get(header); !strings.HasPrefix(got, want) {
					e.Errorf("%s: %s = %q, want %q", r.what, header, got, want)
				}
			}
		}
		for _, element := range []string{"style", "script"} {
			_, content, _ := strings.Cut(login.Body.String(), "<"+element+">")
			content, _, _ = strings.Cut(content, "</"+element+">")
			sum := sha256.Sum256([]byte(content))
			want := element + "-src 'sha256-" + base64.StdEncoding.EncodeToString(sum[:]) + "';"
			if policy := login.Header().Get("Content-Security-Policy"); !strings.Contains(policy, want) {
				e.Errorf("the policy %q does not admit the page's %s", policy, element)
			}
		}
	})
}

// pipeListener accepts the connections that are sent on it.
type pipeListener chan net.Conn

func (l pipeListener) Accept() (net.Conn, error) {
	if conn, ok := <-l; ok {
		return conn, nil
	}
	return nil, net.ErrClosed
}
func (l pipeListener) Close() error   { close(l); return nil }
func (l pipeListener) Addr() net.Addr { return new(net.TCPAddr) }

// The console limits a request's time even on a server without timeouts.
func TestSlowVisitors(t *testing.T) {
	inBubble(t, func(e *env) {
		e.start(console.Options{})
		listener := make(pipeListener)
		server := &http.Server{Handler: e.console}
		go server.Serve(listener)
		defer server.Close()
		send := func(text string) net.Conn {
			ours, theirs := net.Pipe()
			listener <- theirs
			e.check(ours.SetDeadline(time.Now().Add(time.Minute)))
			fmt.Fprint(ours, text)
			return ours
		}

		conn := send("POST /login HTTP/1.1\r\nHost: x\r\nContent-Type: application/x-www-form-urlencoded\r\nContent-Length: 99\r\n\r\ntoken=")
		if r, err := http.ReadResponse(bufio.NewReader(conn), nil); err != nil || r.StatusCode != 400 {
			e.Errorf("an unfinished body got %v, %v; want status 400", r, err)
		}

		conn = send("GET /login HTTP/1.1\r\nHost: x\r\n\r\n")
		e.pass(31 * time.Second)
		if _, err := conn.Read(make([]byte, 1)); err != io.EOF {
			e.Errorf("a visitor who did not read got %v, want a closed connection", err)
		}
	})
}

// Every link and form of every page stays below the mount point, and leads to a page.
func TestMounting(t *testing.T) {
	e := &env{T: t, server: memstore.NewServer()}
	e.hold("../a/b?c=d&e#f", "")
	e.startOn(e.client(""), console.Options{AllowRevoke: true})
	targets := regexp.MustCompile(`<(?:a [^>]*href|form [^>]*action)="([^"#]+)"`)
	for _, prefix := range []string{"", "/", "/ops/locks", "/ops/locks/", "/a:b"} {
		server := httptest.NewServer(http.StripPrefix(prefix, e.console))
		defer server.Close()
		client := server.Client()
		client.Jar, _ = cookiejar.New(nil)
		root := server.URL + strings.TrimSuffix(prefix, "/") + "/"
		get := func(target string) (*http.Response, string) {
			r, err := client.Get(target)
			e.check(err)
			defer r.Body.Close()
			body, err := io.ReadAll(r.Body)
			e.check(err)
			return r, string(body)
		}
		for _, entry := range []string{root + console.LoginPath(token), server.URL + cmp.Or(prefix, "/")} {
			if r, _ := get(entry); r.StatusCode != 200 || r.Request.URL.String() != root {
				t.Fatalf("%s led to %s with status %d", entry, r.Request.URL, r.StatusCode)
			}
		}
		if outside, _ := url.Parse(server.URL + "/other"); len(prefix) > 1 && len(client.Jar.Cookies(outside)) > 0 {
			t.Errorf("the session is sent outside %s", prefix)
		}

		missing := root + "no/such/page"
		seen := map[string]bool{missing: true, root + "logout": true, root + "revoke": true} // the latter need POST
		for todo := []string{missing}; len(todo) > 0; todo = todo[1:] {
			r, body := get(todo[0])
			if r.StatusCode != 200 && todo[0] != missing {
				t.Errorf("%s has status %d", todo[0], r.StatusCode)
			}
			for _, m := range targets.FindAllStringSubmatch(body, -1) {
				u, err := r.Request.URL.Parse(html.UnescapeString(m[1]))
				e.check(err)
				if !strings.HasPrefix(u.String(), root) {
					t.Fatalf("%s links to %s", todo[0], u)
				}
				if !seen[u.String()] {
					seen[u.String()], todo = true, append(todo, u.String())
				}
			}
		}
		if want := root + "lock?name=..%2fa%2fb%3fc%3dd%26e%23f"; !seen[want] {
			t.Errorf("no page links to %s: %v", want, seen)
		}
	}
}
