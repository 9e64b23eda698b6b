package settings

import (
	"regexp"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

func TestUnknownParameterIsNeverToBeRemoved(t *testing.T) {
	each(t, stores.All(), func(t *testing.T, s stores.Store) {
		url := s.URL(t)
		for _, name := range []string{"key_prefix", "dbName", "ns", "endpoint_url", "kube_context", "tenant"} {
			_, err := holdfast.Open(t.Context(), stores.WithParam(url, name+"=shop"), &holdfast.Options{Timeout: testutil.Timeout})
			if err == nil || strings.Contains(err.Error(), "remove") || !regexp.MustCompile(`; use |did you mean|\w:/\S*[A-Z]{4}`).MatchString(err.Error()) {
				t.Errorf("%s: got %v, want the right parameter or the URL's form", name, err)
			}
		}
	})
}
