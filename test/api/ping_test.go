package api

import (
	"context"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
)

// pingStore is a store whose Ping returns err.
type pingStore struct {
	driver.Store
	err error
}

func (a *pingStore) Ping(context.Context) error { return a.err }

// A successful Ping counts as first contact, after which Lock retries failed
// requests.
func TestPingIsContact(t *testing.T) {
	inBubble(t, func(e *env) {
		net := drivertest.NewFaulty(e.srv.Store())
		s := &pingStore{Store: net, err: driver.ErrUnavailable}
		c, err := holdfast.New(s, nil)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close(context.Background())
		e.wantErr(c.Ping(e.Context()), holdfast.ErrUnavailable)
		net.Next(drivertest.Try, drivertest.Fault{LoseRequest: true, Err: driver.ErrUnavailable})
		_, err = c.Mutex("k", nil).Lock(e.Context())
		e.wantErr(err, holdfast.ErrUnavailable)

		s.err = nil
		if err := c.Ping(e.Context()); err != nil {
			t.Fatal(err)
		}
		net.Next(drivertest.Try, drivertest.Fault{LoseRequest: true, Err: driver.ErrUnavailable})
		l, err := c.Mutex("k", nil).Lock(e.Context())
		if err != nil {
			t.Fatalf("Lock after a successful Ping: %v", err)
		}
		e.unlock(l)
	})
}

func TestPingAfterClose(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		e.noErr(a.Close(e.Context()))
		e.wantErr(a.Ping(e.Context()), holdfast.ErrClosed)
	})
}
