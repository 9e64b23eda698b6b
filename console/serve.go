package console

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/console/internal/snapshot"
	"github.com/holdfast-go/holdfast/console/internal/view"
)

// The limits of one request. The longest name takes 5 KB in the login form.
const (
	maxQuery     = 8 << 10
	maxBody      = 16 << 10
	maxBatchBody = 4 << 20          // for a list of confirmed jobs
	readTime     = 10 * time.Second // for the body
	handlerTime  = 25 * time.Second
	writeTime    = handlerTime + 5*time.Second
)

var errNoPage = errors.New("the console has no such page; if it is served below a path, give it that address with --public-url (Options.PublicURL in Go)")

// A route has the handlers of a path, by method.
type route map[string]func(*exchange)

const get, post = http.MethodGet, http.MethodPost

// routes has the route of each path. All pages are directly below the root, so that
// they can link to each other without knowing where the console is mounted.
var routes = map[string]route{
	"":              {get: (*exchange).listPage},
	"lock":          {get: (*exchange).lockPage},
	"client":        {get: (*exchange).clientPage},
	"jobs":          {get: (*exchange).jobsPage},
	"deadlocks":     {get: (*exchange).deadlocksPage},
	"doctor":        {get: (*exchange).doctorPage},
	"revoke":        {get: (*exchange).revokePage, post: (*exchange).revoke},
	"open":          {get: openLatch.confirm, post: openLatch.run},
	"reset":         {get: resetJob.confirm, post: resetJob.run},
	"pause":         {get: pauseJob.confirm, post: pauseJob.run},
	"resume":        {get: resumeJob.confirm, post: resumeJob.run},
	"run":           {get: (*exchange).runPage, post: (*exchange).runJob},
	"pause-jobs":    {get: (*exchange).confirmBatch, post: (*exchange).runBatch},
	"resume-jobs":   {get: (*exchange).confirmBatch, post: (*exchange).runBatch},
	"forget-jobs":   {get: (*exchange).confirmBatch, post: (*exchange).runBatch},
	"login":         {get: (*exchange).login, post: (*exchange).login},
	"logout":        {post: (*exchange).logout},
	"api/v1/locks":  {get: (*exchange).listJSON},
	"api/v1/lock":   {get: (*exchange).lockJSON},
	"api/v1/jobs":   {get: (*exchange).jobsJSON},
	"api/v1/doctor": {get: (*exchange).doctorJSON},
	"metrics":       {get: (*exchange).metrics},
	"healthz":       {get: (*exchange).health},
}

// ServeHTTP serves the routes that the package comment lists.
func (c *Console) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	h := w.Header()
	h.Set("Content-Security-Policy", view.Policy())
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Referrer-Policy", "no-referrer")
	h.Set("Cross-Origin-Resource-Policy", "same-origin")
	h.Set("Cache-Control", "no-store")

	// These fail only behind a wrapper that hides the connection. The server's limits remain.
	control := http.NewResponseController(w)
	_ = control.SetWriteDeadline(time.Now().Add(writeTime))
	if r.ContentLength != 0 {
		_ = control.SetReadDeadline(time.Now().Add(readTime))
	}
	ctx, cancel := context.WithTimeout(r.Context(), handlerTime)
	defer cancel()

	local := r.URL.Path
	if routes[strings.TrimPrefix(local, "/")] == nil { // a page may have the name of the public path
		local = c.site.TrimPath(local)
	}
	x := &exchange{Console: c, w: w, r: r.WithContext(ctx), path: strings.TrimPrefix(local, "/"), noSlash: local == ""}
	x.route = routes[x.path]
	x.admitted = c.guard == nil || c.guard.Admits(r)
	x.serve()
}

func (x *exchange) serve() {
	method := x.r.Method
	if method == http.MethodHead {
		method = http.MethodGet
	}
	switch mount, originErr := x.mountWithoutSlash(), x.site.CheckOrigin(x.r); {
	case len(x.r.URL.RawQuery) > maxQuery:
		x.refuse(http.StatusRequestURITooLong, fmt.Errorf("the query has more than %d bytes; shorten it", maxQuery))
	case mount != "":
		x.redirect(&url.URL{Path: mount + "/", RawQuery: x.r.URL.RawQuery})
	case !x.admitted && x.path != "healthz" && x.path != "login":
		x.askForToken(false)
	case originErr != nil:
		x.refuse(http.StatusForbidden, originErr)
	case x.route == nil:
		x.refuse(http.StatusNotFound, errNoPage)
	case x.route[method] == nil:
		allowed := strings.Join(slices.Sorted(maps.Keys(x.route)), ", ")
		x.w.Header().Set("Allow", allowed)
		x.refuse(http.StatusMethodNotAllowed, fmt.Errorf("this method is not allowed here; use %s", allowed))
	case x.reader.Closed():
		x.refuse(http.StatusServiceUnavailable, snapshot.ErrClosed)
	case x.parseForm():
		x.handleOnce(x.route[method])
	}
}

// mountWithoutSlash returns the last segment of the mount point if the request is for that
// path without a trailing slash, where relative links would miss the console.
func (x *exchange) mountWithoutSlash() string {
	if !x.noSlash {
		return ""
	}
	original, err := url.ParseRequestURI(x.r.RequestURI)
	if err != nil {
		return ""
	}
	_, last := path.Split(original.Path)
	return last
}

// parseForm reports whether the request's parameters are valid. Otherwise it replies.
func (x *exchange) parseForm() bool {
	limit := int64(maxBody)
	if x.batchAction() != "" {
		limit = maxBatchBody
	}
	x.r.Body = http.MaxBytesReader(x.w, x.r.Body, limit)
	err := x.r.ParseForm()
	if _, tooLarge := errors.AsType[*http.MaxBytesError](err); tooLarge || x.r.ContentLength > limit {
		x.refuse(http.StatusRequestEntityTooLarge, fmt.Errorf("the body has more than %d bytes; shorten it", limit))
		return false
	}
	if err != nil { // it may quote a part of the token
		x.refuse(http.StatusBadRequest, errors.New("the parameters are incomplete or malformed; URL-encode them"))
		return false
	}
	return true
}
