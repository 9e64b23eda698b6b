// Package api sends requests to a Kubernetes API server, and explains their failures.
package api

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/internal/httpcall"
	"github.com/holdfast-go/holdfast/store/k8sstore/internal/kubeconfig"
)

// maxReply is enough for a page of the largest Leases.
const maxReply = 64 << 20

// A Client is safe for concurrent use.
type Client struct {
	*kubeconfig.Source
	Server  string
	Timeout time.Duration // of one request; 0 selects the default

	accepted atomic.Bool               // the server has accepted a request
	outage   atomic.Pointer[time.Time] // when a request last got no reply
}

// Do sends in and decodes the reply into out. Either may be nil. It returns the server's time,
// also with a *Failure.
func (c *Client) Do(ctx context.Context, method, path string, in, out any) (now time.Time, err error) {
	var body []byte
	if in != nil {
		if body, err = json.Marshal(in); err != nil {
			return now, err
		}
	}
	limit := lockerr.Request(cmp.Or(c.Timeout, task.Timeout))
	if end, ok := ctx.Deadline(); !ok || time.Until(end) > limit.Duration {
		var cancel context.CancelFunc
		ctx, cancel = limit.Context(ctx)
		defer cancel()
		defer func() { err = limit.Explain(ctx, err) }()
	}
	resp, err := c.Open(ctx, method, path, body)
	if f, ok := errors.AsType[*Failure](err); ok {
		return f.date, err
	} else if err != nil {
		return now, err
	}
	reply, err := httpcall.Read(resp, maxReply)
	if err != nil {
		return now, err
	}
	if out != nil && json.Unmarshal(reply.Body, out) != nil {
		return now, ErrNotKubernetes
	}
	return reply.Date, nil
}

// Open returns a successful response, without a time limit. A request that failed for its
// credentials had no effect, so it is sent once more if there are new ones.
func (c *Client) Open(ctx context.Context, method, path string, body []byte) (*http.Response, error) {
	access := c.Current()
	resp, err := c.sendOrRepeat(ctx, access, method, path, body)
	forbidden := Status(err) == http.StatusForbidden && access.FromFiles // they may now have another account
	if Status(err) != http.StatusUnauthorized && !forbidden && !failedHandshake(err) {
		return resp, err
	}
	switch next, cause := c.Replace(ctx, access); {
	case next != access:
		return c.send(ctx, next, method, path, body)
	case forbidden:
	case cause != nil && ctx.Err() != nil, errors.Is(cause, driver.ErrUnavailable):
		return nil, cause
	case cause != nil: // The plugin or file has worked before, and may do so again.
		return nil, fmt.Errorf("%w: the credentials cannot be renewed: %s", driver.ErrUnavailable, strings.TrimPrefix(cause.Error(), driver.ErrRefused.Error()+": "))
	}
	return nil, err
}

func failedHandshake(err error) bool {
	return errors.Is(err, driver.ErrUnavailable) &&
		(errors.As(err, new(*tls.CertificateVerificationError)) || strings.Contains(err.Error(), "remote error: tls: "))
}

// sendOrRepeat sends a request again if a reused connection fails. A load balancer may close an idle
// connection just as the request leaves, and TryLock would fail although the server is up.
func (c *Client) sendOrRepeat(ctx context.Context, access kubeconfig.Access, method, path string, body []byte) (*http.Response, error) {
	resp, firstErr := c.send(ctx, access, method, path, body)
	if !errors.Is(firstErr, httpcall.ErrReused) {
		return resp, firstErr
	}
	resp, err := c.send(ctx, access, method, path, body)
	if err != nil && method != http.MethodGet {
		return nil, firstErr // The first write may have been applied.
	}
	return resp, err
}

func (c *Client) send(ctx context.Context, access kubeconfig.Access, method, path string, body []byte) (*http.Response, error) {
	req, err := http.NewRequestWithContext(ctx, method, c.Server+path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	req.Header = http.Header{"Accept": {"application/json"}, "Content-Type": {"application/json"}, "User-Agent": {"holdfast"}}
	if access.Token != "" {
		req.Header.Set("Authorization", "Bearer "+access.Token)
	}
	resp, err := access.HTTP.Stream(req)
	switch {
	case err != nil:
		if !errors.Is(err, context.Canceled) {
			c.outage.Store(new(time.Now()))
		}
		return nil, err
	case resp.StatusCode/100 == 2:
		c.accepted.Store(true)
		return resp, nil
	}
	reply, err := httpcall.Read(resp, 64<<10)
	if err != nil {
		return nil, err
	}
	return nil, c.explain(reply, access)
}
