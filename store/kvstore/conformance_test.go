package kvstore_test

import (
	"testing"

	"github.com/holdfast-go/holdfast/store/kvstore"
	"github.com/holdfast-go/holdfast/store/kvstore/kvtest"
)

func TestConformance(t *testing.T) {
	for name, start := range servers {
		t.Run(name, func(t *testing.T) {
			kvtest.Run(t, kvtest.Harness{Virtual: true, Place: func(testing.TB) func() kvstore.Backend {
				s := start()
				return func() kvstore.Backend { return s.Link(0).Backend() }
			}})
		})
	}
}
