package ping

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
	"uuid"
)

const (
	secret  = "hunter2-0123456789ab"
	testURL = "http://127.0.0.1/" + secret
)

// A monitor is a transport without a network. It notes each signal when it has replied to it.
type monitor struct {
	delay  time.Duration
	status []int // of the first replies; 0 is a lost reply

	mu       sync.Mutex
	signals  []string
	warnings []string
}

func (m *monitor) RoundTrip(r *http.Request) (*http.Response, error) {
	signal := strings.TrimPrefix(r.URL.Path, "/"+secret)
	if signal == "/start" || m.delay == time.Hour {
		select {
		case <-time.After(m.delay + 1):
		case <-r.Context().Done():
			return nil, r.Context().Err()
		}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	status := http.StatusOK
	if n := len(m.signals); n < len(m.status) {
		status = m.status[n]
	}
	m.signals = append(m.signals, signal)
	if status == 0 {
		return nil, errors.New("no reply for " + r.URL.String())
	}
	return &http.Response{StatusCode: status, Body: http.NoBody}, nil
}

func (m *monitor) warn(text string) { m.warnings = append(m.warnings, text) }

func mustParse(t *testing.T, text string) *URL {
	t.Helper()
	u, err := Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	return u
}

func TestSignalsOfARun(t *testing.T) {
	success := Result{Succeeded: true}
	for name, c := range map[string]struct {
		monitor  *monitor
		result   Result
		want     []string
		took     time.Duration
		warnings int
	}{
		"success":                       {&monitor{}, success, []string{"/start", ""}, 0, 0},
		"success with attempts left":    {&monitor{}, Result{Succeeded: true, Retried: true}, []string{"/start", ""}, 0, 0},
		"failure has its code":          {&monitor{}, Result{Code: 3}, []string{"/start", "/3"}, 0, 0},
		"failure with code 0":           {&monitor{}, Result{}, []string{"/start", "/fail"}, 0, 0},
		"failure with a Windows code":   {&monitor{}, Result{Code: 256}, []string{"/start", "/fail"}, 0, 0},
		"retried failure is left out":   {&monitor{}, Result{Code: 3, Retried: true}, []string{"/start"}, 0, 0},
		"end waits for a slow start":    {&monitor{delay: time.Second}, success, []string{"/start", ""}, time.Second, 0},
		"stuck start is given up first": {&monitor{delay: time.Minute}, success, []string{""}, 2 * time.Second, 1},
		"silent monitor is given up":    {&monitor{delay: time.Hour}, success, nil, 4 * time.Second, 2},
		"start is never repeated":       {&monitor{status: []int{0}}, success, []string{"/start", ""}, 0, 1},
		"end is repeated":               {&monitor{status: []int{200, 0, 503}}, success, []string{"/start", "", "", ""}, 2 * retryPause, 0},
		"end is given up":               {&monitor{status: []int{200, 0, 0, 0}}, success, []string{"/start", "", "", ""}, 2 * retryPause, 1},
		"refused end is not repeated":   {&monitor{status: []int{201, 404}}, success, []string{"/start", ""}, 0, 1},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				m, begin := c.monitor, time.Now()
				run := mustParse(t, testURL).start(m, uuid.NewV4().String(), m.warn)
				if time.Since(begin) > 0 {
					t.Error("the start has waited for the monitor")
				}
				run.End(c.result)
				if took := time.Since(begin).Round(time.Millisecond); !slices.Equal(m.signals, c.want) || took != c.took {
					t.Errorf("got %q after %v, want %q after %v", m.signals, took, c.want, c.took)
				}
				if len(m.warnings) != c.warnings || strings.Contains(strings.Join(m.warnings, ""), secret) {
					t.Errorf("the warnings are %q, want %d without the URL", m.warnings, c.warnings)
				}
			})
		})
	}
}

func TestSignalsKeepTheQueryAndShareARunID(t *testing.T) {
	requests := make(chan string, 4)
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		requests <- r.Method + " " + r.RequestURI + string(body)
	}))
	defer server.Close()
	u := mustParse(t, server.URL+"/key/slug/?create=1")
	uuid := regexp.MustCompile(`[\da-f]{8}-[\da-f]{4}-4[\da-f]{3}-[89ab][\da-f]{3}-[\da-f]{12}`)
	var previous string
	for range 2 {
		u.Start(func(text string) { t.Error(text) }).End(Result{Code: 7})
		start, end := <-requests, <-requests
		id := uuid.FindString(start)
		if start != "POST /key/slug/start?create=1&rid="+id || end != "POST /key/slug/7?create=1&rid="+id || id == previous {
			t.Errorf("after the run %q, got %q and %q", previous, start, end)
		}
		previous = id
	}
}

func TestWarningNamesTheCauseButNotTheURL(t *testing.T) {
	reply := func(text string) http.HandlerFunc {
		return func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, text) }
	}
	for cause, handler := range map[string]http.HandlerFunc{
		"does not know the job": reply("OK (not found)"),
		"too many reports":      reply("OK (rate limited)"),
		"status 404":            func(w http.ResponseWriter, r *http.Request) { http.Error(w, r.RequestURI, http.StatusNotFound) },
		"status 302":            func(w http.ResponseWriter, r *http.Request) { http.Redirect(w, r, "/login", http.StatusFound) },
		"no valid reply": func(w http.ResponseWriter, r *http.Request) {
			conn, _, _ := http.NewResponseController(w).Hijack()
			defer conn.Close()
			io.WriteString(conn, r.RequestURI+"\r\n\r\n")
		},
	} {
		server := httptest.NewServer(handler)
		f := post(t.Context(), newTransport(), server.URL+"/"+secret)
		if server.Close(); f == nil || !strings.Contains(f.cause, cause) || strings.Contains(f.cause, secret) {
			t.Errorf("got %+v, want %q", f, cause)
		}
	}
}

func TestUntrustedMonitorGetsNoSignal(t *testing.T) {
	server := httptest.NewTLSServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("the URL was sent") }))
	defer server.Close()
	if f := post(t.Context(), newTransport(), server.URL+"/"+secret); f == nil || !strings.Contains(f.cause, "certificate") {
		t.Errorf("got %+v", f)
	}
}

func TestInvalidURLIsNotQuoted(t *testing.T) {
	for _, text := range []string{"", "%", "monitor/%", "ftp://monitor/%", "https:///%", "https://monitor:%", "https://monitor/a %"} {
		if _, err := Parse(strings.ReplaceAll(text, "%", secret)); err == nil || strings.Contains(err.Error(), secret) {
			t.Errorf("%q has the error %v", text, err)
		}
	}
}

func TestSuccessIsSentWithoutATrailingSlash(t *testing.T) {
	for text, want := range map[string]string{
		"/key/slug/": "/key/slug?rid=1", "/key/slug//?create=1": "/key/slug?create=1&rid=1", "/key/a%2Fb/": "/key/a%2Fb?rid=1",
	} {
		if got := mustParse(t, testURL+text).endpoint("", "1"); got != testURL+want {
			t.Errorf("%s reports a success to %s", text, got)
		}
	}
}

func TestURLWithAnOutcomeInItsQueryIsRefused(t *testing.T) {
	for _, query := range []string{"?state=complete", "?status=up&msg=OK&ping=", "/?env=prod&status"} {
		if _, err := Parse(testURL + query); err == nil || strings.Contains(err.Error(), secret) {
			t.Errorf("%s has the error %v", query, err)
		}
	}
	mustParse(t, testURL+"/status?estate=status")
}
