package console

import (
	"errors"
	"net/http"
	"net/url"
	"strings"

	"github.com/holdfast-go/holdfast/console/internal/view"
)

var errNoToken = errors.New(`the token is missing or wrong; send it as "Authorization: Bearer TOKEN"`)

// askForToken replies with status 401, and to a browser with the login form.
func (x *exchange) askForToken(failed bool) {
	x.w.Header().Set("WWW-Authenticate", `Bearer realm="holdfast"`)
	if x.forProgram() {
		x.refuse(http.StatusUnauthorized, errNoToken)
		return
	}
	if x.route == nil { // the root is unknown, so the form might send the token elsewhere
		x.explain(http.StatusUnauthorized, http.StatusText(http.StatusNotFound), view.Message{Err: errNoPage})
		return
	}
	x.logChange(errNoToken)
	next := x.path + "?" + x.r.URL.RawQuery
	if x.path == "login" {
		next = x.r.Form.Get("next")
	}
	x.sendLogin(http.StatusUnauthorized, view.Login{Next: pageURL(next).String(), Failed: failed})
}

func (x *exchange) sendLogin(status int, form view.Login) {
	x.sendPage(status, view.Page{Template: "login", Title: "Sign in", Content: form})
}

// login serves the link and the form. Its redirect removes the token from the address bar.
func (x *exchange) login() {
	next := pageURL(x.r.Form.Get("next"))
	switch hasToken := x.r.Form.Has("token"); {
	case x.guard == nil, x.admitted && !hasToken:
		x.redirect(next)
	case !hasToken:
		x.sendLogin(http.StatusOK, view.Login{Next: next.String()})
	case x.guard.IsToken(x.r.Form.Get("token")):
		x.guard.SignIn(x.w, x.r)
		x.redirect(next)
	default:
		x.askForToken(true)
	}
}

func (x *exchange) logout() {
	if x.guard != nil {
		x.guard.SignOut(x.w, x.r)
	}
	x.redirect(&url.URL{Path: "login"})
}

// pageURL returns target if it is one of the console's pages, and otherwise the root.
func pageURL(target string) *url.URL {
	page, rawQuery, _ := strings.Cut(target, "?")
	switch page {
	case "", "lock", "client", "jobs", "deadlocks", "doctor":
		query, _ := url.ParseQuery(rawQuery) // the valid parameters are enough
		query.Del("token")
		return &url.URL{Path: page, RawQuery: query.Encode()}
	}
	return new(url.URL)
}
