package rpc

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/store/internal/hosts"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
)

var (
	errNoReply = status.Error(codes.Unavailable, "etcd did not reply")
	errOldTerm = status.Error(codes.Unavailable, "the member follows a leader that has been replaced")
)

func code(err error) codes.Code {
	if e, ok := errors.AsType[rpctypes.EtcdError](err); ok {
		return e.Code()
	}
	return status.Code(err)
}

// isMemberFailure reports whether another member might serve the request.
func isMemberFailure(err error) bool {
	switch code(err) {
	case codes.Unavailable, codes.DeadlineExceeded, codes.Canceled, codes.Unknown, codes.Internal:
		return !needsLogin(err)
	}
	return strings.Contains(err.Error(), "not supported for learner")
}

func needsLogin(err error) bool {
	return errors.Is(err, rpctypes.ErrUserEmpty) || errors.Is(err, rpctypes.ErrInvalidAuthToken) ||
		errors.Is(err, rpctypes.ErrAuthOldRevision) || strings.Contains(err.Error(), "revision in header is old")
}

// classify converts an error to one of package driver. If mayHaveRun is set, the request
// was a write that left the client.
func (c *Client) classify(err error, mayHaveRun bool) error {
	switch {
	case c.Err() != nil:
		return driver.ErrClosed
	case errors.Is(err, rpctypes.ErrNoSpace):
		return storeutil.Full("%w; compact and defragment etcd, then run etcdctl alarm disarm", err)
	case errors.Is(err, rpctypes.ErrNoLeader):
		return fmt.Errorf("%w: %w; check that a majority of the members is running and connected", driver.ErrUnavailable, err)
	case errors.Is(err, rpctypes.ErrAuthFailed):
		return fmt.Errorf("%w: %w; check the user and the password", driver.ErrRefused, err)
	case errors.Is(err, rpctypes.ErrUserEmpty):
		return fmt.Errorf("%w: etcd requires authentication; set a user and a password", driver.ErrRefused)
	case errors.Is(err, rpctypes.ErrPermissionDenied):
		return fmt.Errorf("%w: %w; give the user the readwrite permission on the URL's path or prefix", driver.ErrRefused, err)
	case needsLogin(err), errors.Is(err, rpctypes.ErrLeaseNotFound), strings.HasSuffix(err.Error(), "too many requests"):
		return storeutil.Temporary("%w", err)
	case !isMemberFailure(err):
		return fmt.Errorf("%w: %w", driver.ErrRefused, err)
	case mayHaveRun:
		return fmt.Errorf("%w: %s", driver.ErrUnknown, c.explain(err))
	}
	return fmt.Errorf("%w: %s", driver.ErrUnavailable, c.explain(err))
}

// explain returns the cause of a network error, which gRPC reports only as text.
func (c *Client) explain(err error) string {
	text := status.Convert(err).Message()
	if _, desc, ok := strings.Cut(text, `desc = "`); ok {
		text = strings.TrimPrefix(strings.TrimSuffix(desc, `"`), "transport: ")
	}
	has := func(phrases ...string) bool {
		return slices.ContainsFunc(phrases, func(p string) bool { return strings.Contains(text, p) })
	}
	cause, dialing := strings.CutPrefix(text, "Error while dialing: ")
	switch {
	case dialing && strings.HasPrefix(cause, proxyFailed):
		return cause
	case dialing:
		return cause + "; check that etcd is running at that address"
	case c.borrowed != nil:
		return text
	case has(errNeedsTLS.Error()):
		return errNeedsTLS.Error()
	case has("x509:"):
		text += "; check tls_ca and tls_server_name"
	case has("remote error: tls") && !has("handshake failed"):
		text += "; check tls_cert and tls_key"
	case has(errMayNeedTLS.Error()):
		text = errMayNeedTLS.Error()
	case has(errHungUp.Error()):
		text = errHungUp.Error()
	case has("preface", "handshake failed") && has("use of closed", "i/o timeout", "deadline exceeded"):
		text = fmt.Sprintf("a new connection got no reply within %v, the longer of 5s and %s", c.config.patience(), lockerr.RequestSetting)
	case has("handshake failed"):
		text += "; check that the port serves TLS; " + hosts.ProxyHint
	case has("preface", "write tcp") && c.config.TLS != nil: // The close can overtake the alert.
		text += "; check tls_cert and tls_key; " + hosts.ProxyHint
	case has("preface"):
		text += "; check that this is etcd's client port, and whether it needs tls=true"
	case err == errNoReply && c.proxyNote() != "":
		text = "no reply"
	default:
		return text
	}
	return text + c.proxyNote()
}
