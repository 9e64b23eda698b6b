package httpcall

import (
	"context"
	"net/http"
	"net/http/httptest"
	"net/http/httptrace"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

func TestSpareTransportDropsAConnectionFromAnEarlierStall(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), testutil.Timeout)
	defer cancel()
	s := httptest.NewUnstartedServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	s.EnableHTTP2 = true
	s.StartTLS()
	t.Cleanup(s.Close)
	link := servertest.NewLink(t, s.Listener.Addr().String())
	url, transport := link.URL(s.URL), NewTransport(s.Client().Transport.(*http.Transport).TLSClientConfig)
	transport.HTTP2 = nil // Its pings would end the dead connections in the end.
	CloseWith(ctx, transport)
	c := Own(transport, Settings{})
	for _, d := range c.transports.doers {
		resp, err := d.Do(request(ctx, url))
		servertest.Check(t, err)
		resp.Body.Close()
	}
	link.Forget()

	short, expire := context.WithCancel(ctx)
	defer expire()
	short = httptrace.WithClientTrace(short, &httptrace.ClientTrace{WroteHeaders: func() { time.AfterFunc(silence, expire) }})
	if _, err := c.Do(request(expiring{short}, url), 0); err == nil {
		t.Fatal("a request succeeded on a dead connection")
	}
	_, err := c.Do(request(ctx, url), 0)
	servertest.Check(t, err)
}
