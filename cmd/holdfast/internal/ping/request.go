package ping

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"syscall"
)

// A failure says why a signal may not have counted. It quotes neither an error nor a reply, because
// both can repeat the URL.
type failure struct {
	cause     string
	permanent bool
}

// newTransport keeps no connection, because a job can run for longer than one lasts.
func newTransport() http.RoundTripper {
	return &http.Transport{Proxy: http.ProxyFromEnvironment, DisableKeepAlives: true}
}

// post sends one signal. It uses POST, because a check can be set to ignore other methods.
func post(ctx context.Context, transport http.RoundTripper, endpoint string) *failure {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, endpoint, nil)
	if err != nil {
		return &failure{"the URL is invalid", true}
	}
	request.Header.Set("User-Agent", "holdfast")
	client := http.Client{
		Transport: transport,
		// A redirect would pass the URL on as the referrer, and a login page would count as a success.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	reply, err := client.Do(request)
	switch {
	case err != nil && ctx.Err() != nil:
		return &failure{cause: "it did not reply in time"}
	case err != nil:
		return &failure{cause: describeError(err)}
	}
	defer reply.Body.Close()
	body, _ := io.ReadAll(io.LimitReader(reply.Body, 64)) // Without it, the status decides.
	return judgeReply(reply.StatusCode, string(body))
}

func judgeReply(status int, body string) *failure {
	cause := fmt.Sprintf("it replied with status %d", status)
	switch {
	case body == "OK (not found)": // The hosted service gives this and the next with status 200.
		return &failure{"it does not know the job; check the URL", true}
	case body == "OK (rate limited)", status == http.StatusTooManyRequests:
		return &failure{"it gets too many reports", true}
	case status >= 500:
		return &failure{cause: cause}
	case status >= 300:
		return &failure{cause + "; check the URL", true}
	}
	return nil
}

func describeError(err error) string {
	if _, ok := errors.AsType[*net.DNSError](err); ok {
		return "the lookup of its host failed"
	}
	if _, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return "its certificate is invalid, or this machine does not trust it"
	}
	if errno, ok := errors.AsType[syscall.Errno](err); ok {
		return errno.Error()
	}
	return "it gave no valid reply"
}
