package console

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/console/internal/view"
)

// holdToRevoke returns the hold that the parameters identify. Otherwise it replies.
func (x *exchange) holdToRevoke() (h holdfast.Holder, ok bool) {
	form := x.r.Form
	token, err := strconv.ParseInt(form.Get("token"), 10, 64)
	h = holdfast.Holder{Name: form.Get("name"), Fingerprint: form.Get("fingerprint"), Token: token}
	switch {
	case !x.opts.AllowRevoke:
		err = errors.New("this console is read-only; start it with --allow-revoke or Options.AllowRevoke")
		x.explain(http.StatusForbidden, "Nothing was revoked", view.Message{Err: err, Lock: h.Name})
	case h.Name == "" || h.Fingerprint == "" || err != nil:
		x.refuse(http.StatusBadRequest, errors.New("the hold's name, fingerprint or token is missing; start from the lock's page"))
	case form.Has("now") && form.Get("now") != "1":
		x.refuse(http.StatusBadRequest, errors.New("now has an unknown value; use now=1 or leave it out"))
	case form.Has("unrecognized") && form.Get("unrecognized") != "1":
		x.refuse(http.StatusBadRequest, errors.New("unrecognized has an unknown value; use unrecognized=1 or leave it out"))
	default:
		ok = true
	}
	return h, ok
}

// revokePage asks for confirmation.
func (x *exchange) revokePage() {
	want, ok := x.holdToRevoke()
	if !ok {
		return
	}
	s := x.reader.Visit(x.r.Context())
	l, err := x.reader.Lock(x.r.Context(), s, want.Name)
	h, held := l.Hold(want.Fingerprint, want.Token)
	switch {
	case err != nil:
		x.explain(http.StatusServiceUnavailable, "The hold cannot be shown", view.Message{Err: err, Lock: want.Name})
	case !held:
		err = errors.New("there is nothing to revoke; see who holds the lock now")
		x.explain(http.StatusConflict, "That hold has ended", view.Message{Err: err, Lock: want.Name})
	default:
		x.sendPage(http.StatusOK, view.Page{Template: "revoke", Title: "Revoke " + h.Name, Snapshot: s, Content: view.Revoke{Lock: l, Hold: h}})
	}
}

func (x *exchange) revoke() {
	h, ok := x.holdToRevoke()
	if !ok {
		return
	}
	// A visitor who leaves must not make the outcome, and so the log, uncertain.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(x.r.Context()), handlerTime)
	defer cancel()
	done := x.effectOn(ctx, h)
	err := x.locks.Revoke(ctx, h, &holdfast.RevokeOptions{Now: x.r.Form.Has("now"), Unrecognized: x.r.Form.Has("unrecognized")})
	m := view.Message{Err: err, Lock: h.Name}
	switch {
	case err == nil:
		x.logRevoke(nil)
		x.reader.Refresh(x.r.Context(), h.Name)
		x.redirect(&url.URL{Path: "lock", RawQuery: url.Values{"name": {h.Name}, "done": {done}}.Encode()})
	case errors.Is(err, holdfast.ErrNotHeld):
		x.explain(http.StatusConflict, "That hold has ended, so nothing was revoked", m)
	case errors.Is(err, holdfast.ErrInvalid):
		x.refuse(http.StatusBadRequest, err)
	case errors.Is(err, holdfast.ErrUnrecognized):
		m.Err = fmt.Errorf(`%w; check the name, or select "Overwrite or delete it anyway"`, holdfast.ErrUnrecognized)
		x.explain(http.StatusConflict, "This may not be a lock, so nothing was revoked", m)
	case errors.Is(err, holdfast.ErrKind):
		x.explain(http.StatusConflict, "This is not a lock, so nothing was revoked", m)
	case errors.Is(err, holdfast.ErrRefused):
		x.explain(http.StatusConflict, "This store does not allow revocation", m)
	default:
		m.Err = fmt.Errorf("%w; it is safe to try again", err)
		x.explain(http.StatusServiceUnavailable, "The hold may or may not be revoked", m)
	}
}

// effectOn returns the notice of the lock's page that describes the revocation of want.
func (x *exchange) effectOn(ctx context.Context, want holdfast.Holder) string {
	l, _ := x.reader.Lock(ctx, x.reader.Latest(ctx), want.Name) // a stale one will do
	switch h, known := l.Hold(want.Fingerprint, want.Token); {
	case !known, h.Resting:
		return "revoked"
	case x.r.Form.Has("now"):
		return "freed"
	case h.Detached, h.Foreign:
		return "unnotified"
	}
	return "notified"
}

// logRevoke records the outcome if the request is an attempt to revoke.
func (x *exchange) logRevoke(err error) {
	if x.path != "revoke" || x.r.Method != http.MethodPost {
		return
	}
	attrs := []slog.Attr{slog.String("remote", x.r.RemoteAddr)}
	if chain := strings.Join(x.r.Header.Values("X-Forwarded-For"), ", "); chain != "" {
		attrs = append(attrs, slog.String("forwarded_for", chain[max(len(chain)-200, 0):])) // proxies append to it
	}
	if form := x.r.Form; x.admitted && form.Has("name") {
		attrs = append(attrs, slog.String("lock", form.Get("name")), slog.String("fingerprint", form.Get("fingerprint")), slog.Bool("now", form.Has("now")))
		if form.Has("unrecognized") {
			attrs = append(attrs, slog.Bool("unrecognized", true))
		}
		if token, err := strconv.ParseInt(form.Get("token"), 10, 64); err == nil { // never the console's token, sent by mistake
			attrs = append(attrs, slog.Int64("token", token))
		}
	}
	if err != nil {
		x.opts.Logger.LogAttrs(x.r.Context(), slog.LevelWarn, "revoke failed", append(attrs, slog.Any("error", err))...)
		return
	}
	x.opts.Logger.LogAttrs(x.r.Context(), slog.LevelInfo, "hold revoked", attrs...)
}
