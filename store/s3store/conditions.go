package s3store

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"net/http"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
)

// Some servers ignore conditions that they do not know, and some refuse a condition that holds.
// Probes find that out on scratch objects, whose content never changes.
const (
	probeBody    = `{"holdfast":"Clients use this object to check conditional writes."}` + "\n"
	checksFolder = "holdfast-checks/"
	wrongVersion = "00000000000000000000000000000000"
)

// writeObjects is the number of objects for probes of writes. Each client picks one, because
// servers stall or throttle concurrent writes to an object.
var writeObjects = 16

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

func (b *backend) checkWrites(ctx context.Context) error {
	for _, check := range []check{b.creates, b.matches, b.updates, b.absences} {
		if err := check(ctx); err != nil {
			return err
		}
	}
	return nil
}

func (b *backend) probeCreate(ctx context.Context) error {
	return b.probePut(ctx, "If-None-Match", "")
}

// probeMatch finds the form of ETag with which an update succeeds: Ceph needs it without quotes.
// It comes before the other probes of If-Match, so that they test that form.
func (b *backend) probeMatch(ctx context.Context) error {
	version := hex.EncodeToString(checksum([]byte(probeBody))) // the usual ETag, which saves a read
	refusals := 0                                              // of the right ETag
	for range 10 {
		b.bareETags.Store(refusals%2 == 1)
		if applied, err := b.probe(ctx, http.MethodPut, b.writeObject, version); err != nil || applied && version != "" {
			return err
		}
		item, err := b.Get(ctx, b.probeKey(b.writeObject))
		if err != nil {
			return err
		}
		if item.Version != version { // With a KMS key, each write gives a new ETag.
			version = item.Version
		} else if refusals++; refusals == 4 { // Each form gets two tries, in case one met a concurrent write.
			return unusable("the server refuses an update although its If-Match is right")
		}
	}
	return storeutil.Temporary("other clients are writing %s", b.probeKey(b.writeObject))
}

func (b *backend) probeUpdate(ctx context.Context) error {
	return b.probePut(ctx, "If-Match", wrongVersion)
}

// probeAbsent finds out whether If-Match succeeds on an absent key. Only such a server ever
// creates the object, so its existence has the same meaning.
func (b *backend) probeAbsent(ctx context.Context) error {
	key := b.probeKey("absent")
	r, err := b.send(ctx, request{method: http.MethodPut, key: key, version: wrongVersion, body: []byte(probeBody)})
	if err == nil && r.Status == http.StatusPreconditionFailed {
		r, err = b.send(ctx, request{method: http.MethodGet, key: key})
	}
	switch {
	case err != nil:
		return err
	case !r.OK() && !r.absent() && !r.raced():
		return b.explain(r)
	}
	b.recreates.Store(!r.absent())
	return nil
}

func (b *backend) probePut(ctx context.Context, header, version string) error {
	for range 2 { // the first write may create the object
		if applied, err := b.probe(ctx, http.MethodPut, b.writeObject, version); !applied {
			return err
		}
	}
	return unusable("the server ignores " + header + " in a write, so two clients could hold one lock")
}

// probeDelete returns errors.ErrUnsupported unless records can be deleted safely.
func (b *backend) probeDelete(ctx context.Context) error {
	unsupported := func(err error) error { return lockerr.Matching(err, errors.ErrUnsupported) }
	if err := b.checkWrites(ctx); err != nil {
		return err
	}
	// This object is not that of probePut, which must never be deleted.
	if _, err := b.probe(ctx, http.MethodPut, "delete", ""); err != nil {
		return err
	}
	switch applied, err := b.probe(ctx, http.MethodDelete, "delete", wrongVersion); {
	case applied:
		return unsupported(errors.New("the server ignores If-Match in a deletion"))
	case errors.Is(err, driver.ErrRefused) && !errors.Is(err, driver.ErrTemporary):
		return unsupported(err)
	case err != nil:
		return err
	}
	// A late write must not bring a deleted record back.
	if !b.recreates.Load() {
		return nil
	}
	return unsupported(errors.New("the server ignores If-Match if the object has been deleted"))
}

func (b *backend) probeKey(name string) string { return b.prefix + checksFolder + name + ".json" }

// probe sends a write for a scratch object. It returns false and nil if the condition stopped it.
func (b *backend) probe(ctx context.Context, method, name, version string) (applied bool, err error) {
	q := request{method: method, key: b.probeKey(name), version: version}
	if method == http.MethodPut {
		q.body = []byte(probeBody)
	}
	for range 5 {
		r, err := b.send(ctx, q)
		switch {
		case err != nil:
			return false, err
		case r.OK() || r.Status == http.StatusPreconditionFailed || r.unmet() && method == http.MethodPut:
			return r.OK(), nil
		case !r.raced():
			return false, b.explain(r)
		}
	}
	return false, storeutil.Temporary("other clients are writing %s", q.key)
}
