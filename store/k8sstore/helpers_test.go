package k8sstore

import (
	"context"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

var check = servertest.Check

func open(tb testing.TB, url string) *holdfast.Client {
	tb.Helper()
	c, err := holdfast.Open(tb.Context(), url+"&timeout=1m", nil)
	check(tb, err)
	return closeLater(tb, c)
}

// closeLater closes c with a canceled context, so that it does not wait for its leases.
func closeLater(tb testing.TB, c *holdfast.Client) *holdfast.Client {
	tb.Cleanup(func() { c.Close(tb.Context()) })
	return c
}

func openBackend(tb testing.TB, url string) *backend {
	tb.Helper()
	c, err := parseURL(url + "&timeout=1m")
	check(tb, err)
	b, err := c.open(context.Background())
	check(tb, err)
	tb.Cleanup(b.api.Close)
	return b
}

var wantError = testutil.WantError("hunter2")

func wantText(tb testing.TB, got string, parts ...string) {
	tb.Helper()
	for _, part := range parts {
		if !strings.Contains(got, part) {
			tb.Errorf("%s is not in %s", part, got)
		}
	}
}
