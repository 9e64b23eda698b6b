package httpcall

import (
	"context"
	"errors"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/iotest"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

func request(ctx context.Context, url string) *http.Request {
	req, _ := http.NewRequestWithContext(ctx, http.MethodPut, url, nil)
	return req
}

func TestFailuresHaveAClassAndARemedy(t *testing.T) {
	plain := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		status, err := strconv.Atoi(r.URL.Path[1:])
		if err != nil {
			panic(http.ErrAbortHandler)
		}
		w.Header().Set("Location", "/200")
		w.WriteHeader(status)
		w.Write(make([]byte, 101))
	}))
	defer plain.Close()
	secure := httptest.NewUnstartedServer(nil)
	secure.Config.ErrorLog = log.New(io.Discard, "", 0)
	secure.StartTLS()
	defer secure.Close()
	c := New(&http.Client{Transport: NewTransport(nil)}, Settings{CA: "tls_ca"})
	for _, tt := range []struct {
		url   string
		class error
		text  string
	}{
		{"http://" + servertest.Addr(t), driver.ErrUnavailable, "refused"},
		{plain.URL + "/abort", driver.ErrUnknown, "EOF"},
		{plain.URL + "/200", ErrTooLarge, "too large"},
		{plain.URL + "/302", driver.ErrRefused, "redirects"},
		{plain.URL + "/403", driver.ErrRefused, "Forbidden: one [2J line"},
		{plain.URL + "/429", driver.ErrTemporary, "rate limit"},
		{plain.URL + "/504", driver.ErrUnknown, "504"},
		{secure.URL, driver.ErrUnavailable, "set tls_ca"},
		{"http://" + secure.Listener.Addr().String(), driver.ErrRefused, "use https://"},
		{"https://" + plain.Listener.Addr().String(), driver.ErrUnavailable, "use http://"},
	} {
		r, err := c.Do(request(t.Context(), tt.url), 100)
		if err == nil {
			err = r.Err("one\x1b[2J\r\nline.")
		}
		if !errors.Is(err, tt.class) || !strings.Contains(err.Error(), tt.text) {
			t.Errorf("%s: got %v, want %v with %q", tt.url, err, tt.class, tt.text)
		}
	}
}

// An expiring context reports its cancellation as a timeout, so that the time can start when
// the request has arrived.
type expiring struct{ context.Context }

func (c expiring) Err() error {
	if c.Context.Err() != nil {
		return context.DeadlineExceeded
	}
	return nil
}

func TestOneTimeoutDropsAllDeadConnections(t *testing.T) {
	for name, h2 := range map[string]bool{"HTTP1": false, "HTTP2": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ctx, cancel := context.WithTimeout(t.Context(), testutil.Timeout)
			defer cancel()
			short, expire := context.WithCancel(ctx)
			defer expire()
			var together, done sync.WaitGroup
			var known, dead sync.Map
			s := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				known.Store(r.RemoteAddr, true)
				_, isDead := dead.Load(r.RemoteAddr)
				switch {
				case r.URL.Path == "/fill":
					together.Done()
					together.Wait()
				case r.URL.Path == "/watch":
					w.(http.Flusher).Flush()
					<-r.Context().Done()
				case isDead:
					time.AfterFunc(silence, expire)
					<-r.Context().Done()
					panic(http.ErrAbortHandler) // A return would send 200, which a closing client can still read.
				}
			}))
			s.EnableHTTP2 = h2
			s.StartTLS()
			defer s.Close()
			c := New(&http.Client{Transport: NewTransport(s.Client().Transport.(*http.Transport).TLSClientConfig)}, Settings{})
			watch, err := c.Stream(request(ctx, s.URL+"/watch"))
			servertest.Check(t, err)
			defer watch.Body.Close()
			together.Add(3)
			for range 3 {
				done.Go(func() { c.Do(request(ctx, s.URL+"/fill"), 0) })
			}
			done.Wait()
			for addr := range known.Range {
				dead.Store(addr, true)
			}

			if _, err := c.Do(request(expiring{short}, s.URL), 0); !errors.Is(err, driver.ErrUnknown) || !errors.Is(err, context.DeadlineExceeded) {
				t.Fatalf("on a dead connection: %v", err)
			}
			// The transport may need a moment to see that the connection is closed.
			if h2 {
				io.Copy(io.Discard, watch.Body)
			}
			if r, err := c.Do(request(ctx, s.URL), 0); err != nil || time.Since(r.Date) > time.Hour {
				t.Fatalf("the next request: %v, %v", r, err)
			}
		})
	}
}

func TestCutOffFailureIsNoRefusal(t *testing.T) {
	body := io.MultiReader(strings.NewReader(`{"kind":`), iotest.ErrReader(io.ErrUnexpectedEOF))
	if r, err := Read(&http.Response{StatusCode: http.StatusNotFound, Body: io.NopCloser(body)}, 100); !errors.Is(err, driver.ErrUnknown) {
		t.Errorf("Read = %+v, %v; want ErrUnknown", r, err)
	}
}

// The first connection answers only after a request has arrived on another.
func TestTimeoutLeavesAPatientRequestItsConnection(t *testing.T) {
	checkPatientRequest(t, func(c *http.Client) *Client { return New(c, Settings{}) })
	checkPatientRequest(t, func(c *http.Client) *Client {
		return Own(NewTransport(c.Transport.(*http.Transport).TLSClientConfig), Settings{})
	})
}

func checkPatientRequest(t *testing.T, open func(*http.Client) *Client) {
	ctx, cancel := context.WithTimeout(t.Context(), testutil.Timeout)
	defer cancel()
	short, expire := context.WithCancel(ctx)
	defer expire()
	var first atomic.Value
	arrived, moved := make(chan struct{}), make(chan struct{})
	s := httptest.NewUnstartedServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		switch {
		case first.CompareAndSwap(nil, r.RemoteAddr):
			close(arrived)
		case first.Load() != r.RemoteAddr:
			return
		default:
			time.AfterFunc(silence, expire)
		}
		select {
		case <-moved:
		case <-r.Context().Done():
		}
	}))
	s.EnableHTTP2 = true
	s.StartTLS()
	defer s.Close()
	c, patient := open(s.Client()), make(chan error, 1)
	go func() {
		_, err := c.Do(request(lockerr.Patient(ctx), s.URL), 0)
		patient <- err
	}()
	<-arrived
	c.Do(request(expiring{short}, s.URL), 0)
	_, err := c.Do(request(ctx, s.URL), 0)
	close(moved)
	servertest.Check(t, errors.Join(err, <-patient))
}

// MinIO asks for a minute while it shuts down or starts, although that takes seconds.
func TestFailingServerIsRetriedWithinTheTimeToRecover(t *testing.T) {
	for _, status := range []int{500, 502, 503, 504} {
		err := (&Reply{Status: status, Header: http.Header{"Retry-After": {"60"}}}).Err("")
		if got := lockerr.RetryAfter(err); got != 2*time.Second {
			t.Errorf("HTTP %d delays the next request by %v, want 2s", status, got)
		}
	}
}

func TestRetryAfterIsADelayOrADate(t *testing.T) {
	date := time.Unix(1e9, 0).UTC()
	for header, want := range map[string]time.Duration{
		"": 0, "-1": 0, "2": 2 * time.Second, "86400": maxRetryAfter, date.Add(time.Second).Format(http.TimeFormat): time.Second,
	} {
		err := (&Reply{Status: 429, Header: http.Header{"Retry-After": {header}}, Date: date}).Err("")
		if got := lockerr.RetryAfter(err); got != want || !lockerr.AsksForRetry(err) {
			t.Errorf("%q gives %v and %v, want %v", header, err, got, want)
		}
	}
}
