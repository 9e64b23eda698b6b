package kvstore_test

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/console"
	"github.com/holdfast-go/holdfast/internal/testutil/kvmem"
)

// The conformance suite checks the driver's methods. This test checks what is built on them.
func TestEachKindExcludesAndAppearsInTheConsole(t *testing.T) {
	const name = "invoices"
	type work = func(context.Context, *holdfast.Lease) error
	for kind, try := range map[string]func(context.Context, *holdfast.Client, work) error{
		"mutex": func(ctx context.Context, c *holdfast.Client, f work) error { return c.TryDo(ctx, name, f) },
		"writer": func(ctx context.Context, c *holdfast.Client, f work) error {
			return c.RWMutex(name, nil).TryDo(ctx, f)
		},
		"semaphore": func(ctx context.Context, c *holdfast.Client, f work) error {
			return c.Semaphore(name, 3, nil).TryDo(ctx, 2, f)
		},
		"election": func(ctx context.Context, c *holdfast.Client, f work) error {
			return c.Election(name, nil).TryDo(ctx, "here", f)
		},
		"multi": func(ctx context.Context, c *holdfast.Client, f work) error {
			return c.Multi([]string{name, "other"}, nil).TryDo(ctx, func(ctx context.Context, _ *holdfast.MultiLease) error {
				return f(ctx, nil)
			})
		},
	} {
		t.Run(kind, func(t *testing.T) {
			onServers(t, func(t *testing.T, s *kvmem.Server) {
				holder, other := s.Link(0).Client(t), s.Link(0).Client(t)
				must(t, try(t.Context(), holder, func(context.Context, *holdfast.Lease) error {
					time.Sleep(time.Minute) // The lock lasts this long only if it is renewed.
					if err := try(t.Context(), other, nothing); !errors.Is(err, holdfast.ErrHeld) {
						t.Errorf("a second client got %v, want ErrHeld", err)
					}
					if page := frontPage(t, other); !strings.Contains(page, name) {
						t.Errorf("the console does not list the lock:\n%s", page)
					}
					return nil
				}))
				must(t, try(t.Context(), other, nothing))
			})
		})
	}
}

func frontPage(t *testing.T, c *holdfast.Client) string {
	t.Helper()
	handler, err := console.New(c, &console.Options{NoAuth: true})
	must(t, err)
	defer handler.Close()
	w := httptest.NewRecorder()
	handler.ServeHTTP(w, httptest.NewRequest(http.MethodGet, "http://localhost/", nil))
	return w.Body.String()
}
