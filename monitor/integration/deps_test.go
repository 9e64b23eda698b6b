package integration_test

import (
	"os/exec"
	"strings"
	"testing"
)

func TestMonitorsLinkOnlyTheirLibrary(t *testing.T) {
	for pkg, own := range map[string]string{"prommonitor": "github.com/prometheus/", "otelmonitor": "go.opentelemetry.io/", "slogmonitor": "log/slog"} {
		deps, err := exec.CommandContext(t.Context(), "go", "list", "-deps", "../"+pkg).CombinedOutput()
		if err != nil || !strings.Contains(string(deps), "\n"+own) {
			t.Fatalf("%s does not link %s: %v\n%s", pkg, own, err, deps)
		}
		for _, prefix := range []string{"github.com/prometheus/", "go.opentelemetry.io/", "go.opentelemetry.io/otel/sdk"} {
			if prefix != own && strings.Contains(string(deps), "\n"+prefix) {
				t.Errorf("%s links %s", pkg, prefix)
			}
		}
	}
}
