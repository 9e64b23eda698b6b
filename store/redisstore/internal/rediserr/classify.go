package rediserr

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/store/internal/hosts"
)

// Classify converts a go-redis error to a driver error. A request that was never sent
// gives ErrUnavailable, and one that the server rejected gives ErrRefused. Anything else
// gives ErrUnknown, because the request may have run.
func Classify(err error, src Source) error {
	return lockerr.WithSetting(classify(err, src), timeoutSetting(err, src))
}

// timeoutSetting returns the setting of the Redis client that limits the step in which err
// occurred, or "" if err is not a timeout.
func timeoutSetting(err error, src Source) string {
	if hello, ok := errors.AsType[*HelloError](err); ok {
		err = hello.Err
	}
	op, _ := errors.AsType[*net.OpError](err)
	var forURL, forClient string
	switch {
	case errors.Is(err, redis.ErrPoolTimeout):
		forURL, forClient = "half of "+lockerr.RequestSetting, "PoolTimeout"
	case !IsTimeout(err):
		return ""
	case has[*TLSError](err), op != nil && op.Op == "dial":
		forURL, forClient = "dial_timeout or half of "+lockerr.RequestSetting, "DialTimeout"
	case isSentinelFailure(err):
		forURL, forClient = "the limit for a sentinel, an eighth of "+lockerr.RequestSetting, "ReadTimeout"
	case op == nil: // a context has ended
		return ""
	default:
		forURL, forClient = lockerr.RequestSetting, "ReadTimeout or WriteTimeout"
	}
	if src == FromClient {
		return "the Redis client's " + forClient
	}
	return forURL
}

func classify(err error, src Source) error {
	hello, duringHello := errors.AsType[*HelloError](err)
	if duringHello {
		err = hello.Err
	}
	var reply redis.Error
	var op *net.OpError
	switch {
	case err == nil:
		return nil
	case errors.Is(err, redis.ErrClosed):
		return driver.ErrClosed
	case isSentinelFailure(err):
		return classifySentinels(err, src)
	case errors.As(err, &reply):
		return classifyReply(reply.Error(), src)
	case errors.As(err, &op) && op.Op == "dial":
		return src.wrap(driver.ErrUnavailable, err, dialRemedy(err, src))
	case errors.Is(err, redis.ErrPoolExhausted):
		return src.wrap(driver.ErrUnavailable, err, remedy{"check the server's load", "use a Redis client with a larger MaxActiveConns"})
	case errors.Is(err, redis.ErrPoolTimeout):
		return src.wrap(driver.ErrUnavailable, err, remedy{"check the server's load", "use a Redis client with a larger PoolSize"})
	}
	r := tlsRemedy(err, src)
	if r.text == "" && hosts.IsClosed(err) && (duringHello || has[*TLSError](err)) {
		err, r = fmt.Errorf("the new connection was closed: %w", err), closedRemedy(hello, src)
	}
	if duringHello || r.text != "" || has[*TLSError](err) {
		return src.wrap(driver.ErrUnavailable, err, r)
	}
	return src.wrap(driver.ErrUnknown, err, remedy{})
}

// Is reports whether Classify converts err to the driver error kind.
func Is(err, kind error) bool { return errors.Is(Classify(err, FromURL), kind) }

// sentinelFailure is the text that go-redis uses for every failure of the sentinels.
const sentinelFailure = "all sentinels specified in configuration are unreachable"

// NoSentinel reports that no sentinel has named the master, as a client of go-redis would.
func NoSentinel(causes ...error) error {
	return fmt.Errorf("%s: %w", sentinelFailure, errors.Join(causes...))
}

func isSentinelFailure(err error) bool { return strings.Contains(err.Error(), sentinelFailure) }

// classifySentinels explains why no sentinel returned the master's address.
func classifySentinels(err error, src Source) error {
	_, text, _ := strings.Cut(err.Error(), "unreachable: ")
	lines := strings.Split(text, "\n") // one per sentinel
	for i := range lines {
		lines[i] = stripArgs(lines[i])
	}
	slices.Sort(lines)
	cause := errors.New("no sentinel reported a master: " + strings.Join(slices.Compact(lines), ", "))
	switch {
	case errors.Is(err, redis.Nil):
		return src.wrap(driver.ErrRefused, errors.New("the sentinels know no master of that name"),
			remedy{text: `use the name that follows "sentinel monitor" in their configuration`})
	case strings.Contains(text, "NOAUTH "), strings.Contains(text, "WRONGPASS "):
		return src.wrap(driver.ErrRefused, cause, remedy{
			"set HOLDFAST_SENTINEL_USER and HOLDFAST_SENTINEL_PASSWORD to the sentinels' credentials",
			"set SentinelUsername and SentinelPassword to the sentinels' credentials",
		})
	case strings.Contains(text, "NOPERM "):
		return src.wrap(driver.ErrUnavailable, cause, remedy{text: "grant the sentinels' user +sentinel|get-master-addr-by-name"})
	case strings.Contains(text, "unknown command"):
		return src.wrap(driver.ErrUnavailable, cause, remedy{text: "list the sentinels, not the servers that they monitor"})
	case hosts.IsClosed(err):
		return src.wrap(driver.ErrUnavailable, cause, remedy{text: "check that the sentinels and the client agree about TLS; " + hosts.ProxyHint})
	}
	return src.wrap(driver.ErrUnavailable, cause, remedy{text: "check that all sentinels are listed and running"})
}
