package console

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"github.com/holdfast-go/holdfast/console/internal/view"
)

// changes maps the paths that change the store to the log message of a success.
var changes = map[string]string{
	"revoke": "hold revoked", "open": "latch opened", "reset": "job reset", "pause": "job paused", "resume": "job resumed",
	"pause-jobs": "job paused", "resume-jobs": "job resumed", "forget-jobs": "job reset", "run": "run requested",
}

// mayChange reports whether the console may change holds, latches and the records of jobs. Otherwise it replies.
func (x *exchange) mayChange() bool {
	if !x.opts.AllowRevoke {
		err := errors.New("this console is read-only for locks and the records of jobs; start it with --allow-revoke or Options.AllowRevoke")
		x.explain(http.StatusForbidden, "Nothing was changed", view.Message{Err: err, Lock: x.r.Form.Get("name")})
	}
	return x.opts.AllowRevoke
}

// changeContext outlasts a visitor who leaves, who must not make the outcome and the log uncertain.
func (x *exchange) changeContext() (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.WithoutCancel(x.r.Context()), handlerTime)
}

// changed logs a success, and leads to a page with the notice that the query selects.
func (x *exchange) changed(page string, query url.Values, more ...slog.Attr) {
	x.logChange(nil, more...)
	x.refresh(query.Get("name"))
	x.redirect(&url.URL{Path: page, RawQuery: query.Encode()})
}

// refresh makes the next page show a change, also if a second click has canceled this request.
func (x *exchange) refresh(name string) { x.reader.Refresh(context.WithoutCancel(x.r.Context()), name) }

// logChange records the outcome if the request is an attempt to change the store.
func (x *exchange) logChange(err error, more ...slog.Attr) {
	if changes[x.path] == "" || x.r.Method != http.MethodPost {
		return
	}
	attrs := []slog.Attr{slog.String("remote", x.r.RemoteAddr)}
	if chain := strings.Join(x.r.Header.Values("X-Forwarded-For"), ", "); chain != "" {
		attrs = append(attrs, slog.String("forwarded_for", chain[max(len(chain)-200, 0):])) // proxies append to it
	}
	if x.admitted && x.r.Form.Has("name") {
		attrs = append(attrs, x.formAttrs()...)
	}
	attrs = append(attrs, more...)
	if err != nil {
		x.opts.Logger.LogAttrs(x.r.Context(), slog.LevelWarn, x.path+" failed", append(attrs, slog.Any("error", err))...)
		return
	}
	x.opts.Logger.LogAttrs(x.r.Context(), slog.LevelInfo, changes[x.path], attrs...)
}

func (x *exchange) formAttrs() []slog.Attr {
	form := x.r.Form
	attrs := []slog.Attr{slog.String("lock", form.Get("name"))}
	if x.path == "revoke" {
		attrs = append(attrs, slog.String("fingerprint", form.Get("fingerprint")), slog.Bool("now", form.Has("now")))
	}
	if form.Has("unrecognized") {
		attrs = append(attrs, slog.Bool("unrecognized", true))
	}
	for _, key := range []string{"token", "count"} {
		if n, err := strconv.ParseInt(form.Get(key), 10, 64); err == nil { // never the console's token, sent by mistake
			attrs = append(attrs, slog.Int64(key, n))
		}
	}
	return attrs
}
