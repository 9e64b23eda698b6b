//go:build soak

package stores

import (
	"testing"

	"github.com/holdfast-go/holdfast/test/testutil/k8stest"
	"github.com/holdfast-go/holdfast/test/testutil/mongotest"
	"github.com/holdfast-go/holdfast/test/testutil/s3test"
)

func init() { all = append(all, soakRows...) }

// soakRows has a row for each of [SoakOnly].
var soakRows = []Store{
	{
		Name: "kubernetes", traits: Conditional,
		start: func(tb testing.TB, password string) Deployment {
			return oneServer(tb, k8stest.Start(tb, k8stest.Options{Password: password}))
		},
		share: func(tb testing.TB) string { return k8stest.Shared(tb).URL(tb) },
	},
	{
		Name: "s3", traits: Conditional,
		start: func(tb testing.TB, password string) Deployment {
			return oneServer(tb, s3test.Start(tb, s3test.Options{Password: password}))
		},
		share: func(tb testing.TB) string { return s3test.Shared(tb).URL(tb) },
	},
	{
		Name: "mongodb", traits: Conditional,
		start: func(tb testing.TB, password string) Deployment {
			return oneServer(tb, mongotest.Start(tb, mongotest.Options{Password: password, Args: []string{"--setParameter=enableTestCommands=true"}}))
		},
		share: func(tb testing.TB) string { return mongotest.Shared(tb).URL(tb) },
	},
}
