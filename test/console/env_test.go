package console_test

import (
	"bytes"
	"context"
	"encoding/json"
	"html"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/console"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/store/memstore"
)

const (
	token   = "0123456789abcdef-secret"
	refresh = 2 * time.Second
)

// An env is a console on a memory store.
type env struct {
	*testing.T
	server  *memstore.Server
	network *drivertest.Faulty // between the console and the store
	console *console.Console
	log     bytes.Buffer
}

// inBubble runs test in fake time. The test calls start.
func inBubble(t *testing.T, test func(*env)) {
	synctest.Test(t, func(t *testing.T) {
		e := &env{T: t, server: memstore.NewServer()}
		e.network = drivertest.NewFaulty(e.server.Store())
		test(e)
	})
}

func (e *env) start(o console.Options) { e.startOn(e.open(e.network, ""), o) }

func (e *env) startOn(locks *holdfast.Client, o console.Options) {
	e.Helper()
	if o.Token == "" && !o.NoAuth {
		o.Token = token
	}
	o.Logger = slog.New(slog.NewTextHandler(&e.log, nil))
	if e.console != nil {
		e.console.Close()
	}
	var err error
	e.console, err = console.New(locks, &o)
	e.check(err)
	e.Cleanup(e.console.Close)
}

func (e *env) check(err error) {
	e.Helper()
	if err != nil {
		e.Fatal(err)
	}
}

func (e *env) open(s driver.Store, label string) *holdfast.Client {
	return e.own(holdfast.New(s, &holdfast.Options{Label: label}))
}

// own closes a client at the end of the test, without waiting for its leases.
func (e *env) own(c *holdfast.Client, err error) *holdfast.Client {
	e.Helper()
	e.check(err)
	e.Cleanup(func() { _ = c.Close(e.Context()) })
	return c
}

func (e *env) client(label string) *holdfast.Client { return e.open(e.server.Store(), label) }

// keep takes the results of an acquisition, and keeps the lease from being collected.
func (e *env) keep(l *holdfast.Lease, err error) *holdfast.Lease {
	e.Helper()
	e.check(err)
	e.Cleanup(func() { runtime.KeepAlive(l) })
	return l
}

func (e *env) hold(name, label string) *holdfast.Lease {
	e.Helper()
	return e.keep(e.client(label).Mutex(name, nil).Lock(e.Context()))
}

// queue adds a fair waiter.
func (e *env) queue(name, label string) {
	go e.client(label).Mutex(name, &holdfast.MutexOptions{Fair: true}).Lock(e.Context())
	synctest.Wait()
}

// deadlock makes the clients "left" and "right" wait for each other's locks, which have their names.
func (e *env) deadlock() {
	left, right := e.client("left"), e.client("right")
	a, b := e.keep(left.Mutex("left", nil).Lock(e.Context())), e.keep(right.Mutex("right", nil).Lock(e.Context()))
	go left.Mutex("right", nil).Lock(a.Bind(e.Context()))
	go right.Mutex("left", nil).Lock(b.Bind(e.Context()))
	e.pass(20 * time.Second)
}

func (e *env) pass(d time.Duration) {
	synctest.Sleep(d)
}

// request returns a request without credentials. A form is sent in the body.
func request(method, target string, form url.Values) *http.Request {
	r := httptest.NewRequestWithContext(context.Background(), method, target, strings.NewReader(form.Encode()))
	if form != nil {
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	return r
}

func with(r *http.Request, header, value string) *http.Request {
	r.Header.Add(header, value)
	return r
}

func authorized(r *http.Request) *http.Request { return with(r, "Authorization", "Bearer "+token) }

func (e *env) do(r *http.Request) reply {
	w := httptest.NewRecorder()
	e.console.ServeHTTP(w, r)
	return reply{w, e.T, r.Method + " " + r.URL.Path}
}

func (e *env) get(target string) reply { return e.do(authorized(request("GET", target, nil))) }

func (e *env) post(target string, form url.Values) reply {
	return e.do(authorized(request("POST", target, form)))
}

func revokeForm(l *holdfast.Lease) url.Values {
	return url.Values{"name": {l.Name()}, "fingerprint": {l.Fingerprint()}, "token": {strconv.FormatInt(l.Token(), 10)}}
}

// A reply has methods that check it and can be chained.
type reply struct {
	*httptest.ResponseRecorder
	t    *testing.T
	what string
}

func (r reply) status(want int) reply {
	r.t.Helper()
	if r.Code != want {
		r.t.Fatalf("%s: status %d, want %d: %s", r.what, r.Code, want, r.text())
	}
	return r
}

var tags = regexp.MustCompile(`<[^>]*>`)

// text returns the words of a page, or the whole of another reply.
func (r reply) text() string {
	if !strings.HasPrefix(r.Header().Get("Content-Type"), "text/html") {
		return r.Body.String()
	}
	_, s, _ := strings.Cut(r.Body.String(), "</style>")
	s, _, _ = strings.Cut(s, "<script>")
	return html.UnescapeString(strings.Join(strings.Fields(tags.ReplaceAllString(s, " ")), " "))
}

func (r reply) shows(texts ...string) reply {
	r.t.Helper()
	for _, want := range texts {
		if got := r.text(); !strings.Contains(got, want) {
			r.t.Errorf("%s does not show %q: %s", r.what, want, got)
		}
	}
	return r
}

// omits checks the headers and the source of the reply.
func (r reply) omits(texts ...string) reply {
	r.t.Helper()
	var all strings.Builder
	_ = r.Header().Write(&all)
	all.Write(r.Body.Bytes())
	for _, unwanted := range texts {
		if strings.Contains(all.String(), unwanted) {
			r.t.Errorf("%s contains %q: %s", r.what, unwanted, r.text())
		}
	}
	return r
}

// link returns the target of the first link whose URL starts with prefix, as a path from the root.
func (r reply) link(prefix string) string {
	r.t.Helper()
	m := regexp.MustCompile(`href="(` + regexp.QuoteMeta(prefix) + `[^"]*)"`).FindStringSubmatch(r.Body.String())
	if m == nil {
		r.t.Fatalf("%s has no link to %s", r.what, prefix)
	}
	return "/" + strings.TrimPrefix(html.UnescapeString(m[1]), "./")
}

// data has the fields of all JSON replies that the tests use.
type data struct {
	Stale          bool
	Error          string
	Total, Omitted int
	Failures       []string
	Locks          []struct{ Name, Kind, State string }
	Queue          []struct{ Client struct{ Label string } }
	Deadlocks      []struct{ Members []struct{ Label string } }
	Findings       []holdfast.Finding
	Timeline       []struct {
		Holder   struct{ Label string }
		Start    time.Time
		LastSeen time.Time `json:"last_seen"`
		Ended    bool
	}
}

func (r reply) data() (d data) {
	r.t.Helper()
	if err := json.Unmarshal(r.Body.Bytes(), &d); err != nil {
		r.t.Fatalf("%s: %v: %s", r.what, err, r.text())
	}
	return d
}

// lists checks the names in a JSON reply.
func (r reply) lists(want string) reply {
	r.t.Helper()
	var names []string
	for _, l := range r.status(200).data().Locks {
		names = append(names, l.Name)
	}
	if got := strings.Join(names, " "); got != want {
		r.t.Errorf("%s lists %q, want %q", r.what, got, want)
	}
	return r
}
