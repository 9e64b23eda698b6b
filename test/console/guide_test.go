package console_test

import (
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"testing"

	"github.com/holdfast-go/holdfast/console"
)

// This runs the Go block of docs/guides/console.md.
func TestGuideMountsConsole(t *testing.T) {
	t.Setenv("CONSOLE_TOKEN", token)
	inBubble(t, func(e *env) {
		e.hold("backup", "nightly")
		locks, mux := e.client("service"), http.NewServeMux()

		c, err := console.New(locks, &console.Options{Token: os.Getenv("CONSOLE_TOKEN")})
		if err != nil {
			log.Fatal(err)
		}
		defer c.Close()
		mux.Handle("/admin/locks/", http.StripPrefix("/admin/locks", c))

		serve := func(r *http.Request) reply {
			w := httptest.NewRecorder()
			mux.ServeHTTP(w, r)
			return reply{w, e.T, r.URL.Path}
		}
		serve(request("GET", "/admin/locks/", nil)).status(http.StatusUnauthorized).omits("backup")
		serve(authorized(request("GET", "/admin/locks/", nil))).status(http.StatusOK).shows("backup", "nightly")
	})
}
