//go:build soak && unix

package commands

import (
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/k8stest"
)

func TestAPIServerAcceptsTheManifests(t *testing.T) {
	t.Parallel()
	server := k8stest.Shared(t)
	namespace, manifests := server.Namespace(t), openPage(t, "guides/containers.md").blocks("yaml")
	server.Kubectl(t, "", "create", "serviceaccount", "default", "--namespace", namespace) // A controller would create it.
	output := server.Kubectl(t, strings.Join(manifests, "---\n"), "create", "--validate=strict", "--warnings-as-errors", "--namespace", namespace, "-f", "-")
	if strings.Count(output, " created\n") != len(manifests) {
		t.Errorf("for %d manifests, kubectl says:\n%s", len(manifests), output)
	}
}
