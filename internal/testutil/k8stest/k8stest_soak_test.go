//go:build soak

package k8stest

import (
	"net/http"
	"strings"
	"testing"
)

func TestNamespacesSurviveARestart(t *testing.T) {
	s := Start(t, Options{Password: `a,"b`})
	url := s.URL(t)
	s.Restart()
	namespace, _, _ := strings.Cut(strings.TrimPrefix(url, "kubernetes://"), "?")
	if got := s.Do(t, http.MethodGet, "/api/v1/namespaces", ""); !strings.Contains(got, namespace) {
		t.Errorf("%s is not in %s", namespace, got)
	}
}
