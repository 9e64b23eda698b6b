package fence

import (
	"cmp"
	"net/http"
	"net/url"
	"strconv"

	"github.com/holdfast-go/holdfast/fence/internal/token"
)

// Client returns a copy of base that sends the lease's name and token with every
// request. A request that a [Handler] rejects as stale fails with [ErrStale]. Once the
// lease has ended, no request is sent. The copy shares base's connections, so make one
// for each lease. A nil base means [http.DefaultClient].
//
// It serves readers and writers alike. The server chooses the form, with [Handler] or
// [RHandler].
func Client(base *http.Client, lease Lease) *http.Client {
	c := *cmp.Or(base, http.DefaultClient)
	if c.Transport == nil {
		c.Transport = http.DefaultTransport
	}
	c.Transport = &transport{base: c.Transport, lease: lease}
	return &c
}

type transport struct {
	base  http.RoundTripper
	lease Lease
}

func (t *transport) RoundTrip(r *http.Request) (*http.Response, error) {
	err := token.Validate(t.lease)
	if err == nil {
		err = token.Ended(t.lease)
	}
	if err != nil {
		if r.Body != nil {
			r.Body.Close()
		}
		return nil, err
	}
	r = r.Clone(r.Context())
	r.Header.Set(nameHeader, url.PathEscape(t.lease.Name()))
	r.Header.Set(tokenHeader, strconv.FormatInt(t.lease.Token(), 10))
	resp, err := t.base.RoundTrip(r)
	if err == nil && resp.StatusCode == http.StatusPreconditionFailed && resp.Header.Get(staleHeader) != "" {
		resp.Body.Close()
		return nil, token.Rejected(t.lease)
	}
	return resp, err
}
