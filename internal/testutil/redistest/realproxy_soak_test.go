//go:build soak

package redistest_test

import (
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

func TestRealProxyEnvoyMatchesImitation(t *testing.T) {
	checkEnvoy(t, redistest.StartEnvoy(t, redistest.Shared(t)))
}
