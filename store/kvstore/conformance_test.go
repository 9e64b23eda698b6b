package kvstore_test

import (
	"context"
	"io"
	"testing"

	"github.com/holdfast-go/holdfast/store/kvstore"
	"github.com/holdfast-go/holdfast/store/kvstore/kvtest"
)

func TestConformance(t *testing.T) {
	for _, name := range []string{"polled", "exact"} {
		t.Run(name, func(t *testing.T) {
			kvtest.Run(t, kvtest.Harness{Virtual: true, Place: func(testing.TB) func() kvstore.Backend {
				s := servers[name]()
				return func() kvstore.Backend { return s.link(0).backend() }
			}})
		})
	}
}

func loseRequest(context.Context, func() error) error { return io.ErrUnexpectedEOF }

func loseReply(_ context.Context, put func() error) error {
	_ = put()
	return io.ErrUnexpectedEOF
}

func sendTwice(_ context.Context, put func() error) error {
	_ = put()
	return put()
}

func deliver(_ context.Context, put func() error) error { return put() }
