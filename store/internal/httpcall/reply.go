package httpcall

import (
	"bytes"
	"cmp"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
)

// A Reply is a response that has been read.
type Reply struct {
	Status int
	Header http.Header
	Body   []byte
	Date   time.Time // the server's clock in whole seconds; zero without a valid Date header
}

// OK reports whether the status is one of success.
func (r *Reply) OK() bool { return r.Status/100 == 2 }

// Err returns the error for a status to which the store gives no meaning of its own. The
// message is the server's explanation, if any.
func (r *Reply) Err(message string) error { return r.WithRetry(r.classify(message)) }

// statusCanceled is MinIO's reply to a request that its shutdown has interrupted.
const statusCanceled = 499

const (
	// maxRetryAfter keeps a wrong header from stopping a client for long.
	maxRetryAfter = time.Minute
	// maxOutageDelay replaces it after a failure, whose end the server cannot know. MinIO asks
	// for a minute during each restart.
	maxOutageDelay = 2 * time.Second
)

// WithRetry marks err as temporary if the status of r asks for a retry, and adds its Retry-After.
func (r *Reply) WithRetry(err error) error {
	limit := maxOutageDelay
	switch r.Status {
	case http.StatusTooManyRequests:
		limit = maxRetryAfter
	case statusCanceled, http.StatusInternalServerError, http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout:
	default:
		return err
	}
	var delay time.Duration
	header := r.Header.Get("Retry-After")
	if seconds, err := strconv.ParseUint(header, 10, 32); err == nil {
		delay = time.Duration(seconds) * time.Second
	} else if at, err := http.ParseTime(header); err == nil {
		delay = at.Sub(cmp.Or(r.Date, time.Now()))
	}
	return lockerr.WithRetryAfter(lockerr.Matching(err, driver.ErrTemporary), min(max(delay, 0), limit))
}

func (r *Reply) classify(message string) error {
	cause := strings.TrimSpace(fmt.Sprintf("HTTP %d %s", r.Status, http.StatusText(r.Status)))
	if message = Text(message); message != "" {
		cause += ": " + message
	}
	switch {
	case r.Status == http.StatusTooManyRequests:
		return storeutil.Temporary("%s; use longer TTLs or fewer waiters, or raise the server's rate limit", cause)
	case r.Status == http.StatusRequestTimeout:
		return storeutil.Temporary("%s", cause)
	case r.Status == http.StatusProxyAuthRequired:
		cause += "; put the proxy's user and password in HTTP_PROXY, or add the server to NO_PROXY"
	case r.Status == http.StatusBadRequest && bytes.Contains(r.Body, []byte("HTTP request")) && bytes.Contains(r.Body, []byte("HTTPS")):
		cause += "; the port serves TLS, so use https://"
	case r.Status/100 == 3:
		cause += "; redirects are not followed, so use the server's own address"
	case r.Status/100 != 4 || r.Status == statusCanceled:
		// A gateway can give up on a write that the server still applies.
		return fmt.Errorf("%w: %s", driver.ErrUnknown, cause)
	}
	return fmt.Errorf("%w: %s", driver.ErrRefused, cause)
}

// Text makes a server's text fit for an error: one short, printable line without a final period.
func Text(s string) string {
	const most = 400
	words := strings.FieldsFunc(s, func(r rune) bool { return r == ' ' || !unicode.IsPrint(r) })
	runes := []rune(strings.TrimSuffix(strings.Join(words, " "), "."))
	if len(runes) > most {
		runes = append(runes[:most], '…')
	}
	return string(runes)
}
