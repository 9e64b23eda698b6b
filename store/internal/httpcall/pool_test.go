package httpcall

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"net/http/httptrace"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

func TestTimeoutNamesAFullPool(t *testing.T) {
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.(http.Flusher).Flush()
		<-r.Context().Done()
	}))
	defer s.Close()
	// timeOut returns the error of a request whose time ends at the step that trace selects.
	timeOut := func(c *http.Client, trace func(expire func()) *httptrace.ClientTrace) error {
		ctx, expire := context.WithCancel(t.Context())
		defer expire()
		_, err := New(c, Settings{}).Do(request(httptrace.WithClientTrace(expiring{ctx}, trace(expire)), s.URL), 0)
		return err
	}
	shared := &http.Client{Transport: &http.Transport{MaxConnsPerHost: 1}}
	download, err := shared.Get(s.URL)
	servertest.Check(t, err)
	defer download.Body.Close()
	err = timeOut(shared, func(expire func()) *httptrace.ClientTrace {
		return &httptrace.ClientTrace{GetConn: func(string) { expire() }}
	})
	if !errors.Is(err, driver.ErrUnavailable) || !errors.Is(err, context.DeadlineExceeded) || !strings.Contains(err.Error(), "pool") {
		t.Errorf("with a full pool: %v", err)
	}

	unlimited := &http.Client{Transport: &http.Transport{}}
	defer unlimited.CloseIdleConnections()
	err = timeOut(unlimited, func(expire func()) *httptrace.ClientTrace {
		return &httptrace.ClientTrace{ConnectStart: func(string, string) { expire() }}
	})
	if err == nil || strings.Contains(err.Error(), "pool") {
		t.Errorf("while connecting: %v", err)
	}
}
