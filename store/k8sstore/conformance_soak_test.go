//go:build soak

package k8sstore

import (
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/k8stest"
	"github.com/holdfast-go/holdfast/store/kvstore"
	"github.com/holdfast-go/holdfast/store/kvstore/kvtest"
)

func TestConformance(t *testing.T) {
	s := k8stest.Shared(t)
	kvtest.Run(t, kvtest.Harness{Place: func(tb testing.TB) func() kvstore.Backend {
		url := s.URL(tb)
		return func() kvstore.Backend { return openBackend(tb, url) }
	}})
}
