package integration_test

import (
	"errors"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/fence"
)

func lockA(*http.Request) string { return "a" }

func TestHandlerHeaders(t *testing.T) {
	const name = "5% é"
	h := fence.Handler(new(fence.Memory), func(*http.Request) string { return name }, http.NotFoundHandler())
	for _, c := range []struct {
		name, tokens string
		status       int
	}{
		{name, "", 400},
		{name, "x", 400},
		{name, "0", 400},
		{name, "9 9", 400},
		{name, "9223372036854775808", 400},
		{"", "9", 400},
		{"other", "9", 400},
		{name, "2", 404},
		{"5%25%20%C3%A9", "2", 404},
		{name, "1", 412},
	} {
		w, r := httptest.NewRecorder(), httptest.NewRequest("GET", "/", nil)
		r.Header = http.Header{"Holdfast-Name": {c.name}, "Holdfast-Token": strings.Fields(c.tokens)}
		h.ServeHTTP(w, r)
		equal(t, "the status for "+c.name+" "+c.tokens, w.Code, c.status)
		equal(t, "Holdfast-Stale", w.Header().Get("Holdfast-Stale") == "true", c.status == 412)
		equal(t, "Cache-Control", w.Header().Get("Cache-Control"), "no-store")
	}
}

func TestClientPassesOther412(t *testing.T) {
	s := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(412) }))
	defer s.Close()
	r := must(http.NewRequest("GET", s.URL, nil))
	resp, err := fence.Client(s.Client(), token(1)).Do(r)
	want(t, err, nil)
	resp.Body.Close()
	equal(t, "headers in the caller's request", len(r.Header), 0)
}

func TestHandlerWhenDatabaseFails(t *testing.T) {
	d := openPostgres(t, postgresURL(t))
	var logged strings.Builder
	s := httptest.NewUnstartedServer(fence.Handler(d.guard(t, nil), lockA, http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		must(d.Exec("SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_activity WHERE usename = user AND state = 'idle in transaction'"))
	})))
	s.Config.ErrorLog = log.New(&logged, "", 0)
	s.Start()
	defer s.Close()
	client := fence.Client(s.Client(), token(1))

	_, err := client.Get(s.URL) // the row lock is lost while the handler runs
	want(t, err, io.EOF)

	d.Close()
	resp := must(client.Get(s.URL))
	defer resp.Body.Close()
	equal(t, "the status", resp.StatusCode, 500)
	equal(t, "the body", string(must(io.ReadAll(resp.Body))), "the fenced request failed; see the server's log\n")
	s.Close()
	for _, text := range []string{"at the same time", "database is closed"} {
		wantText(t, errors.New(logged.String()), text)
	}
}
