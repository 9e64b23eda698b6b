package storeutil_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
	"github.com/holdfast-go/holdfast/store/memstore"
)

// A recorder is a store that records its pings and its closing.
type recorder struct {
	driver.Store
	pingErr error
	calls   []string
}

func newRecorder(pingErr error) *recorder {
	return &recorder{Store: memstore.NewServer().Store(), pingErr: pingErr}
}

func (r *recorder) Ping(ctx context.Context) error {
	if storeutil.Opening(ctx) {
		r.calls = append(r.calls, "opening ping")
	} else {
		r.calls = append(r.calls, "ping")
	}
	return r.pingErr
}

func (r *recorder) Close(ctx context.Context) error {
	r.calls = append(r.calls, "close")
	return r.Store.Close(ctx)
}

func TestOpenPingsAndClosesOnFailure(t *testing.T) {
	for _, tt := range []struct {
		name          string
		options       *holdfast.Options
		pingErr, want error
		calls         []string
	}{
		{"defaults", nil, nil, nil, []string{"opening ping", "ping", "close"}},
		{"NoPing", &holdfast.Options{NoPing: true}, nil, nil, []string{"ping", "close"}},
		{"failed ping", nil, driver.ErrRefused, holdfast.ErrRefused, []string{"opening ping", "close"}},
		{"invalid option", &holdfast.Options{Timeout: -1}, nil, holdfast.ErrInvalid, []string{"close"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s := newRecorder(tt.pingErr)
			c, err := storeutil.Open(t.Context(), s, tt.options)
			if !errors.Is(err, tt.want) || (c == nil) != (err != nil) {
				t.Fatalf("Open = %v, %v; want error %v", c, err, tt.want)
			}
			if c != nil {
				if err := errors.Join(c.Ping(t.Context()), c.Close(t.Context())); err != nil {
					t.Error(err)
				}
			}
			if !slices.Equal(s.calls, tt.calls) {
				t.Errorf("calls = %q, want %q", s.calls, tt.calls)
			}
		})
	}
}

func init() {
	holdfast.Register("refusing", func(ctx context.Context, _ string, o *holdfast.Options) (*holdfast.Client, error) {
		return storeutil.Open(ctx, newRecorder(fmt.Errorf("%w: no access", driver.ErrRefused)), o)
	})
}

func TestFailedPingNamesTheURL(t *testing.T) {
	const want = `open store "refusing://host": store refused: no access`
	if _, err := holdfast.Open(t.Context(), "refusing://host", nil); err == nil || err.Error() != want {
		t.Errorf("Open: %v; want %s", err, want)
	}
}
