package k8sstore

import (
	"context"
	"errors"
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

func TestPingRefusesOnlyAUserWhoCertainlyHasNoLease(t *testing.T) {
	denied := reply{403, `{"message":"User \"a\" cannot get","details":{"kind":"leases"}}`}
	anonymous := reply{403, `{"message":"User \"system:anonymous\" cannot get","details":{"kind":"leases"}}`}
	proxy := reply{403, "<html>"}
	for _, c := range []struct {
		read, review reply
		want         error
	}{
		{denied, reply{201, `{"status":{"resourceRules":[{"verbs":["get"],"resources":["leases"],"resourceNames":["job"]}]}}`}, nil},
		{denied, reply{201, `{"status":{"incomplete":true}}`}, nil},
		{denied, reply{403, `{}`}, nil},
		{denied, reply{429, `{}`}, nil},
		{denied, reply{201, `{"status":{}}`}, driver.ErrRefused},
		{anonymous, anonymous, driver.ErrRefused},
		{proxy, proxy, driver.ErrRefused},
	} {
		b, _ := replayBackend(t, c.read, c.read, c.review)
		if err := b.Ping(t.Context()); !errors.Is(err, c.want) {
			t.Errorf("after %v and %v: %v, want %v", c.read, c.review, err, c.want)
		}
	}
}
