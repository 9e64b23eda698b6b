package console_test

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/console"
)

// routes has each route that shows data of the lock "payroll".
var routes = []string{
	"/", "/lock?name=payroll", "/deadlocks", "/jobs", "/doctor", "/client?id=0123abcd",
	"/api/v1/locks", "/api/v1/lock?name=payroll", "/api/v1/jobs", "/api/v1/doctor", "/metrics",
}

func (e *env) signIn() *http.Cookie {
	e.Helper()
	return e.do(request("GET", "/"+console.LoginPath(token), nil)).status(303).Result().Cookies()[0]
}

func (e *env) visit(c *http.Cookie) reply {
	return e.do(with(request("GET", "/", nil), "Cookie", c.Name+"="+c.Value))
}

func TestInvalidOptions(t *testing.T) {
	inBubble(t, func(e *env) {
		locks := e.client("")
		for want, o := range map[string]*console.Options{
			"fewer than 16":    nil,
			"use a longer":     {Token: token[:15]},
			"Token and NoAuth": {Token: token, NoAuth: true},
			"line break":       {Token: token + "\n"},
			"too short":        {Token: token, Refresh: 2},
		} {
			_, err := console.New(locks, o)
			if !errors.Is(err, holdfast.ErrInvalid) || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), token[:15]) {
				e.Errorf("got %v, want ErrInvalid with %q and without the token", err, want)
			}
		}
		if _, err := console.New(nil, &console.Options{Token: token}); !errors.Is(err, holdfast.ErrInvalid) {
			e.Errorf("New(nil) = %v, want ErrInvalid", err)
		}
	})
}

func TestTokenWithQuotes(t *testing.T) {
	inBubble(t, func(e *env) {
		for _, set := range []string{token, `"` + token + `"`, "'" + token + "'"} {
			c, err := console.New(e.client(""), &console.Options{Token: set})
			e.check(err)
			defer c.Close()
			for sent, want := range map[string]bool{token: true, set: true, "\ufeff" + token: true, `"` + token: false, `""`: false} {
				for _, r := range []*http.Request{
					with(request("GET", "/api/v1/locks", nil), "Authorization", "Bearer "+sent),
					request("GET", "/"+console.LoginPath(sent), nil),
				} {
					w := httptest.NewRecorder()
					if c.ServeHTTP(w, r); (w.Code != http.StatusUnauthorized) != want {
						e.Errorf("token %s: %s with %q has status %d", set, r.URL.Path, sent, w.Code)
					}
				}
			}
		}
	})
}

func TestNothingWithoutCredentials(t *testing.T) {
	inBubble(t, func(e *env) {
		lease := e.hold("payroll", "private-label")
		e.start(console.Options{AllowRevoke: true, Store: "private-store"})
		cookie := e.signIn()
		e.pass(0)
		before := len(e.network.Calls())
		for _, credentials := range [][2]string{
			{"Accept", "*/*"},
			{"Authorization", "Bearer "},
			{"Authorization", "Bearer " + token[1:]},
			{"Authorization", "Bearer " + cookie.Value},
			{"Authorization", "Basic " + token},
			{"Cookie", cookie.Name + "=" + token},
			{"Cookie", cookie.Name + "=9" + cookie.Value}, // a later expiry
		} {
			send := func(r *http.Request) {
				got := e.do(with(r, credentials[0], credentials[1])).status(401).omits("private-", "Set-Cookie")
				if got.Header().Get("WWW-Authenticate") == "" {
					e.Errorf("%s has no WWW-Authenticate", got.what)
				}
			}
			for _, target := range append(routes, "/no/such/page", "/healthz/../", "/revoke?"+revokeForm(lease).Encode(), "/?token="+token) {
				send(request("GET", target, nil))
			}
			send(request("POST", "/revoke", revokeForm(lease)))
			send(request("POST", "/logout", nil))
		}
		e.do(request("GET", "/", nil)).shows("Sign in")
		e.do(request("GET", "/api/v1/locks", nil)).shows(`{"error":`, "Bearer")
		if got := e.do(request("GET", "/healthz", nil)).status(200).text(); got != "ok\n" {
			e.Errorf("/healthz = %q", got)
		}
		if calls := e.network.Calls(); len(calls) != before {
			e.Errorf("requests without credentials reached the store: %v", calls[before:])
		}
		e.check(lease.Check())
		for _, target := range routes {
			e.get(target).status(200)
		}
	})
}

func TestSession(t *testing.T) {
	inBubble(t, func(e *env) {
		e.start(console.Options{})
		e.do(request("GET", "/login", nil)).status(200).shows("Sign in")
		e.do(request("GET", "/login?token=guess", nil)).status(401).shows("That token is wrong").omits("Set-Cookie", "guess")
		e.do(request("POST", "/login", url.Values{"token": {""}})).status(401).omits("Set-Cookie")
		e.do(request("GET", "/"+console.LoginPath(token), nil)).status(303).omits(token)

		cookie, other := e.signIn(), e.signIn()
		if !cookie.HttpOnly || cookie.SameSite != http.SameSiteLaxMode || cookie.Secure {
			e.Errorf("cookie = %v, want HttpOnly and SameSite=Lax", cookie)
		}
		for _, r := range []*http.Request{
			request("GET", "https://example.com/"+console.LoginPath(token), nil),
			with(request("GET", "/"+console.LoginPath(token), nil), "X-Forwarded-Proto", "https"),
		} {
			if !e.do(r).Result().Cookies()[0].Secure {
				e.Error("the cookie is not Secure under TLS")
			}
		}
		e.visit(cookie).status(200)

		out := e.do(with(request("POST", "/logout", nil), "Cookie", cookie.Name+"="+cookie.Value)).status(303)
		if out.Result().Cookies()[0].MaxAge >= 0 {
			e.Error("signing out left the cookie")
		}
		e.visit(cookie).status(401)
		e.visit(other).status(200)

		e.start(console.Options{Token: console.NewToken()})
		e.visit(other).status(401)
		e.start(console.Options{Refresh: time.Hour}) // a restart or a replica
		e.visit(other).status(200)
		e.pass(12 * time.Hour)
		e.visit(other).status(401)
	})
}

func TestLoginLeadsOnlyToOwnPages(t *testing.T) {
	inBubble(t, func(e *env) {
		e.start(console.Options{})
		for next, want := range map[string]string{
			"lock?name=a%2Fb": "./lock?name=a%2Fb", "?q=x": "./?q=x", "?token=" + token: "./",
			"//example.com": "./", "https://example.com/": "./", `\\example.com`: "./", "../other": "./", "logout": "./",
		} {
			got := e.do(request("POST", "/login", url.Values{"token": {token}, "next": {next}})).status(303).Header().Get("Location")
			if got != want {
				e.Errorf("next=%s leads to %q, want %q", next, got, want)
			}
		}
	})
}

func TestRequestsFromOtherSites(t *testing.T) {
	inBubble(t, func(e *env) {
		lease := e.hold("payroll", "")
		for _, o := range []console.Options{{AllowRevoke: true}, {AllowRevoke: true, NoAuth: true}} {
			e.start(o)
			for _, header := range [][2]string{
				{"Sec-Fetch-Site", "cross-site"}, {"Sec-Fetch-Site", "same-site"}, {"Origin", "http://example.com:81"}, {"Origin", "null"},
			} {
				for _, target := range []string{"/revoke", "/login", "/logout"} {
					e.do(with(authorized(request("POST", target, revokeForm(lease))), header[0], header[1])).status(403).shows("another site")
				}
			}
		}
		e.check(lease.Check())
		e.do(with(request("POST", "/revoke", revokeForm(lease)), "Origin", "http://example.com")).status(303)
	})
}

func TestNoAuth(t *testing.T) {
	inBubble(t, func(e *env) {
		e.start(console.Options{NoAuth: true})
		e.do(request("GET", "/", nil)).status(200).omits("Sign out")
		e.do(request("GET", "/login?token=x", nil)).status(303).omits("Set-Cookie")
		e.do(request("POST", "/logout", nil)).status(303)
	})
}
