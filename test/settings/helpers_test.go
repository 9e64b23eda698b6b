package settings

import (
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/test/harness/stores"
	_ "github.com/holdfast-go/holdfast/test/harness/stores/register"
)

var must = servertest.Check

func each(t *testing.T, list []stores.Store, test func(*testing.T, stores.Store)) {
	for _, s := range list {
		t.Run(s.Name, func(t *testing.T) {
			t.Parallel()
			test(t, s)
		})
	}
}

func open(t *testing.T, url string, o *holdfast.Options) *holdfast.Client {
	t.Helper()
	c, err := holdfast.Open(t.Context(), url, o)
	must(t, err)
	t.Cleanup(func() { c.Close(t.Context()) })
	return c
}
