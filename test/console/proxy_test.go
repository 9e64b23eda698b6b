package console_test

import (
	"errors"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/console"
)

// proxiedLogin returns the login form as a default nginx passes it on over plain HTTP.
func proxiedLogin(path, origin string) *http.Request {
	return with(request("POST", "http://127.0.0.1:7420"+path, url.Values{"token": {token}}), "Origin", origin)
}

func TestRefusedFormNamesBothHosts(t *testing.T) {
	inBubble(t, func(e *env) {
		e.start(console.Options{})
		const origin = "http://ops.test:8080"
		e.do(proxiedLogin("/login", origin)).status(403).shows("from ops.test:8080, but was sent to 127.0.0.1:7420", "--public-url", "Host header")
		e.do(with(proxiedLogin("/login", origin), "X-Forwarded-Host", "ops.test:8080, inner")).status(303)
		e.do(with(proxiedLogin("/login", origin), "X-Forwarded-Host", "ops.test")).status(403)
		e.do(proxiedLogin("/login", "null")).status(403).shows("another site")
	})
}

func TestPublicURLAdmitsOnlyItsOwnForms(t *testing.T) {
	inBubble(t, func(e *env) {
		e.start(console.Options{PublicURL: "http://Ops.Test:80/locks"})
		for _, path := range []string{"/login", "/locks/login"} {
			e.do(proxiedLogin(path, "http://ops.test")).status(303).omits("Secure")
			e.do(proxiedLogin(path, "http://127.0.0.1:7420")).status(303)
			for _, other := range []string{"http://other.test", "http://ops.test:81", "https://ops.test"} {
				e.do(proxiedLogin(path, other)).status(403).shows(other + ", but the console's public URL is on http://ops.test;")
			}
		}
		e.start(console.Options{PublicURL: "https://ops.test"})
		if !e.do(proxiedLogin("/login", "https://ops.test")).status(303).Result().Cookies()[0].Secure {
			t.Error("the cookie of a console behind TLS is not Secure")
		}
		e.do(proxiedLogin("/login", "http://127.0.0.1:7420")).status(303).omits("Secure")
	})
}

func TestProxyMayKeepOrStripThePublicPath(t *testing.T) {
	inBubble(t, func(e *env) {
		e.start(console.Options{})
		e.get("/ops/locks/").status(404).shows("--public-url")
		e.do(request("GET", "/ops/locks/", nil)).status(401).shows("--public-url").omits("<form")

		for _, root := range []string{"/jobs", "/ops/locks"} {
			e.start(console.Options{PublicURL: "http://ops.test" + root + "/"})
			for _, prefix := range []string{"", root} {
				e.get(prefix + "/").status(200).shows("No locks are held")
				e.get(prefix + "/jobs").status(200).shows("No job is on record")
				e.do(request("GET", prefix+"/healthz", nil)).status(200)
			}
			e.get(root + "jobs").status(404)
		}
		if to := e.get("/ops/locks?q=a").status(303).Header().Get("Location"); to != "./locks/?q=a" {
			t.Errorf("the path without its slash leads to %s", to)
		}
	})
}

func TestInvalidPublicURL(t *testing.T) {
	inBubble(t, func(e *env) {
		for u, want := range map[string]string{
			"/locks": "https://HOST", "ops.test:8080": "https://HOST", `"http://ops.test"`: "https://HOST", "http://ops.test/$ROOT": "https://HOST",
			"http://ops.test/login?token=hunter": "query", "http://me:hunter@ops.test": "user", "http://ops.test:99999": "port",
			"http://bücher.test": "xn--", "http://ops.test//": "path", "http://ops.test/a/../b": "path",
		} {
			_, err := console.New(e.client(""), &console.Options{Token: token, PublicURL: u})
			if !errors.Is(err, holdfast.ErrInvalid) || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter") {
				t.Errorf("%s: got %v, want ErrInvalid with %q", u, err, want)
			}
		}
	})
}

func TestLogHasTheAddressBehindAProxy(t *testing.T) {
	inBubble(t, func(e *env) {
		lease := e.hold("job", "")
		e.start(console.Options{AllowRevoke: true})
		e.do(with(authorized(request("POST", "/revoke", revokeForm(lease))), "X-Forwarded-For", "203.0.113.9")).status(303)
		e.logged("remote=192.0.2.1:1234 forwarded_for=203.0.113.9")
	})
}
