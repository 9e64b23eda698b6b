//go:build soak

package mongostore

import (
	"testing"

	"github.com/holdfast-go/holdfast/store/kvstore"
	"github.com/holdfast-go/holdfast/store/kvstore/kvtest"
	"github.com/holdfast-go/holdfast/store/mongostore/mongotest"
)

func conform(t *testing.T, s *mongotest.Server) {
	kvtest.Run(t, kvtest.Harness{Place: func(tb testing.TB) func() kvstore.Backend {
		url := s.URL(tb)
		return func() kvstore.Backend { return openBackend(tb, url) }
	}})
}

func TestConformanceOnAReplicaSet(t *testing.T) {
	t.Parallel()
	conform(t, mongotest.Start(t, mongotest.Options{}))
}

func TestConformanceOnAStandaloneServer(t *testing.T) {
	t.Parallel()
	conform(t, mongotest.Start(t, mongotest.Options{Standalone: true}))
}

func TestConformanceThroughARouter(t *testing.T) { conform(t, mongotest.StartRouter(t)) }
