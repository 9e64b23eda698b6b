package k8sstore

import (
	"context"
	"testing"

	"github.com/holdfast-go/holdfast/driver"
)

func TestUnansweredProbeDoesNotConfirmTheNamespace(t *testing.T) {
	b, _ := replayBackend(t, noLease, reply{504, `{}`}, noLease, reply{404, `{"details":{"kind":"namespaces"}}`})
	expired, cancel := context.WithTimeout(t.Context(), 0)
	defer cancel()
	wantError(t, b.Ping(expired), driver.ErrUnavailable, "")
	_, err := b.Get(t.Context(), "job")
	wantError(t, err, driver.ErrUnknown, "504")
	_, err = b.Get(t.Context(), "job")
	wantError(t, err, driver.ErrRefused, "create namespace")
}
