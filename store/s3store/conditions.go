package s3store

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync/atomic"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
)

// Some servers ignore conditions that they do not know. A probe finds that out with a write that
// must fail. On a good server it changes nothing, so all clients can share its object at once.
const (
	probeBody    = `{"holdfast":"Clients use this object to check conditional writes."}` + "\n"
	checksFolder = "holdfast-checks/"
	wrongVersion = "00000000000000000000000000000000"
)

var errNoConditions = errors.New("a service without conditional writes, such as Google Cloud Storage, Backblaze B2, an old MinIO or Ceph 16 with versioning, cannot keep locks")

func unusable(cause string) error {
	return fmt.Errorf("%w: %s; %w", driver.ErrRefused, cause, errNoConditions)
}

// A check runs a probe, one call at a time, until it passes or returns errors.ErrUnsupported.
type check func(context.Context) error

func newCheck(probe func(context.Context) error) check {
	turn, done := make(chan struct{}, 1), make(chan struct{})
	var result error
	return func(ctx context.Context) error {
		select {
		case <-done:
			return result
		case <-ctx.Done():
			return fmt.Errorf("%w: %w", driver.ErrUnavailable, ctx.Err())
		case turn <- struct{}{}:
		}
		err := probe(ctx)
		if err == nil || errors.Is(err, errors.ErrUnsupported) {
			result = err
			close(done) // the turn stays taken
		} else {
			<-turn
		}
		return err
	}
}

// An etagForm writes with or without quotes in If-Match; Ceph accepts only the second. Each has
// its own probes, because a server may ignore the form that it does not understand.
type etagForm struct {
	*backend
	quote string
	other *etagForm

	updates, absences, deletes check
	recreates                  atomic.Bool // set by absences: If-Match may succeed on an absent key
}

func newForm(b *backend, quote string) *etagForm {
	f := &etagForm{backend: b, quote: quote}
	f.updates, f.absences, f.deletes = newCheck(f.probePut("If-Match", wrongVersion)), newCheck(f.probeAbsent), newCheck(f.probeDelete)
	return f
}

func (f *etagForm) checkWrites(ctx context.Context) error {
	for _, check := range []check{f.creates, f.updates, f.absences} {
		if err := check(ctx); err != nil {
			return err
		}
	}
	return nil
}

// probeAbsent finds out whether If-Match succeeds on an absent key. Only such a server ever
// creates the object, so its existence has the same meaning.
func (f *etagForm) probeAbsent(ctx context.Context) error {
	key := f.probeKey("absent")
	r, err := f.send(ctx, request{method: http.MethodPut, key: key, version: wrongVersion, quote: f.quote, body: []byte(probeBody)})
	if err == nil && r.Status == http.StatusPreconditionFailed {
		r, err = f.send(ctx, request{method: http.MethodGet, key: key})
	}
	switch {
	case err != nil:
		return err
	case !r.OK() && !r.absent() && !r.raced():
		return f.explain(r)
	}
	f.recreates.Store(!r.absent())
	return nil
}

// probePut returns the probe for a write with the given condition.
func (f *etagForm) probePut(header, version string) func(context.Context) error {
	return func(ctx context.Context) error {
		for range 2 { // the first write may create the object
			if applied, err := f.probe(ctx, http.MethodPut, "write", version); !applied {
				return err
			}
		}
		return unusable("the server ignores " + header + " in a write, so two clients could hold one lock")
	}
}

// probeDelete returns errors.ErrUnsupported unless records can be deleted safely.
func (f *etagForm) probeDelete(ctx context.Context) error {
	unsupported := func(err error) error { return lockerr.Matching(err, errors.ErrUnsupported) }
	// This object is not that of probePut, which must never be deleted.
	if _, err := f.probe(ctx, http.MethodPut, "delete", ""); err != nil {
		return err
	}
	switch applied, err := f.probe(ctx, http.MethodDelete, "delete", wrongVersion); {
	case applied:
		return unsupported(errors.New("the server ignores If-Match in a deletion"))
	case lockerr.IsPermanentRefusal(err):
		return unsupported(err)
	case err != nil:
		return err
	}
	// A late write must not bring a deleted record back.
	if err := f.absences(ctx); err != nil || !f.recreates.Load() {
		return err
	}
	return unsupported(errors.New("the server ignores If-Match if the object has been deleted"))
}

func (b *backend) probeKey(name string) string { return b.prefix + checksFolder + name + ".json" }

// probe sends a write for a scratch object. It returns false and nil if the condition stopped it.
func (f *etagForm) probe(ctx context.Context, method, name, version string) (applied bool, err error) {
	q := request{method: method, key: f.probeKey(name), version: version, quote: f.quote}
	if method == http.MethodPut {
		q.body = []byte(probeBody)
	}
	for range 5 {
		r, err := f.send(ctx, q)
		switch {
		case err != nil:
			return false, err
		case r.OK() || r.Status == http.StatusPreconditionFailed || r.unmet() && method == http.MethodPut:
			return r.OK(), nil
		case !r.raced():
			return false, f.explain(r)
		}
	}
	return false, storeutil.Temporary("other clients are writing %s", q.key)
}
