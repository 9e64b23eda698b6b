package console

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/console/internal/view"
)

// holdToRevoke returns the hold that the parameters identify. Otherwise it replies.
func (x *exchange) holdToRevoke() (h holdfast.Holder, ok bool) {
	form := x.r.Form
	token, err := strconv.ParseInt(form.Get("token"), 10, 64)
	h = holdfast.Holder{Name: form.Get("name"), Fingerprint: form.Get("fingerprint"), Token: token}
	switch {
	case !x.mayChange():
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
	ctx, cancel := x.changeContext()
	defer cancel()
	done := x.effectOn(ctx, h)
	err := x.locks.Revoke(ctx, h, &holdfast.RevokeOptions{Now: x.r.Form.Has("now"), Unrecognized: x.r.Form.Has("unrecognized")})
	m := view.Message{Err: err, Lock: h.Name}
	switch {
	case err == nil:
		x.changed("lock", url.Values{"name": {h.Name}, "done": {done}, "hold": {h.Fingerprint}})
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
