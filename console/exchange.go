package console

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-go/holdfast/console/internal/api"
	"github.com/holdfast-go/holdfast/console/internal/view"
)

const jsonType = "application/json"

// An exchange is one request and its reply.
type exchange struct {
	*Console
	w        http.ResponseWriter
	r        *http.Request
	path     string // below the console's root, without a leading slash
	route    route  // nil for an unknown path
	noSlash  bool   // the request is for the root, but lacks the final slash
	admitted bool
}

// forProgram reports whether the route is for programs rather than for browsers.
func (x *exchange) forProgram() bool {
	return strings.HasPrefix(x.path, "api/") || x.path == "metrics" || x.path == "healthz"
}

// aboutJobs reports whether all pages of the route are about jobs.
func (x *exchange) aboutJobs() bool {
	return strings.HasSuffix(x.path, "-jobs") || slices.Contains([]string{"jobs", "reset", "pause", "resume", "run"}, x.path)
}

// number returns a parameter that is not negative, or 0 if it is absent.
func (x *exchange) number(name string) (int, error) {
	text := x.r.Form.Get(name)
	n, err := strconv.Atoi(text)
	if text != "" && (err != nil || n < 0) {
		return 0, fmt.Errorf("%s is %.20q; use a whole number that is not negative", name, text)
	}
	return n, nil
}

func (x *exchange) send(status int, contentType string, body []byte) {
	x.w.Header().Set("Content-Type", contentType)
	x.w.WriteHeader(status)
	_, _ = x.w.Write(body) // it fails only if the visitor has left
}

func (x *exchange) sendJSON(status int, v any) {
	body, err := json.Marshal(v)
	if err != nil {
		x.fail(err)
		return
	}
	x.send(status, jsonType, append(body, '\n'))
}

func (x *exchange) sendPage(status int, p view.Page) {
	p.Root = "./" + strings.Repeat("../", strings.Count(x.path, "/"))
	p.AboutJobs = p.AboutJobs || x.aboutJobs()
	if x.admitted && p.Template != "login" {
		p.Store, p.SignOut = x.opts.Store, x.guard != nil
	}
	body, err := view.Render(p)
	if err != nil {
		x.fail(err)
		return
	}
	x.send(status, "text/html; charset=utf-8", body)
}

func (x *exchange) fail(err error) {
	x.opts.Logger.ErrorContext(x.r.Context(), "holdfast console: cannot build a reply", "error", err)
	http.Error(x.w, "the reply could not be built; see the console's log", http.StatusInternalServerError)
}

// redirect keeps the target relative. http.Redirect would resolve it against a path that lacks
// the mount point.
func (x *exchange) redirect(to *url.URL) {
	x.w.Header().Set("Location", "./"+strings.TrimPrefix(to.String(), "./"))
	x.w.WriteHeader(http.StatusSeeOther)
}

// refuse replies with an error.
func (x *exchange) refuse(status int, err error) {
	x.explain(status, http.StatusText(status), view.Message{Err: err})
}

func (x *exchange) explain(status int, title string, m view.Message) {
	x.logChange(m.Err)
	if x.forProgram() {
		x.sendJSON(status, api.Error{Error: m.Err.Error()})
		return
	}
	x.sendPage(status, view.Page{Template: "message", Title: title, Content: m})
}
