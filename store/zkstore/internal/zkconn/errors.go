package zkconn

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/go-zookeeper/zk"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
)

var (
	errNewPassword  = errors.New("the password has changed")
	errNoReply      = errors.New("no reply")
	errHandshake    = errors.New("the connection was closed without a reply")
	errNeedsTLS     = errors.New("the port serves TLS, so the client needs tls=true in the URL, or Options.TLS")
	errNotZooKeeper = errors.New("the reply is not a ZooKeeper handshake; check the port, and whether it needs TLS")
)

// The client library has no variables for these replies.
func isUnimplemented(err error) bool { return err.Error() == "unknown error: -6" }
func needsAuthScheme(err error) bool { return err.Error() == "unknown error: -124" }
func isOverQuota(err error) bool     { return err.Error() == "unknown error: -125" }

// IsRejection reports whether err is a reply that proves that a write had no effect.
func IsRejection(err error) bool {
	switch err {
	case zk.ErrNoNode, zk.ErrNodeExists, zk.ErrNotEmpty, zk.ErrBadVersion, zk.ErrNoAuth, zk.ErrAuthFailed,
		zk.ErrInvalidACL, zk.ErrBadArguments, zk.ErrNoChildrenForEphemerals:
		return true
	}
	return isOverQuota(err) || isUnimplemented(err)
}

// Classify converts an error of a call on c to one of the driver contract.
func (c *Conn) Classify(err error) error {
	if _, busy := err.(*driver.Busy); busy || err == nil {
		return err
	}
	for _, known := range [...]error{driver.ErrGone, driver.ErrRevoked, driver.ErrRefused, driver.ErrCorrupt, driver.ErrKind} {
		if errors.Is(err, known) {
			return err
		}
	}
	switch {
	case c.dialer.Tasks.Stopped():
		return driver.ErrClosed
	case err == zk.ErrNoAuth && c.dialer.User == "":
		return fmt.Errorf("%w: an ACL denies this client access to the locks in %q; give a user and a password with the rights cdrwa", driver.ErrRefused, c.dialer.Root)
	case err == zk.ErrNoAuth && c.latestPassword != "" && c.latestPassword != c.dialer.Password.Candidates()[0]:
		c.Fail(errNewPassword) // The next connection resumes the session, and reads the new ACL.
		return storeutil.Temporary("%w", errNewPassword)
	case err == zk.ErrNoAuth, err == zk.ErrAuthFailed:
		return fmt.Errorf("%w: an ACL denies user %q access to the locks in %q; check the password, and that the user has the rights cdrwa", driver.ErrRefused, c.dialer.User, c.dialer.Root)
	case needsAuthScheme(err) && c.dialer.User == "":
		return fmt.Errorf("%w: the server requires authentication; give a user and a password (SASL is not supported)", driver.ErrRefused)
	case needsAuthScheme(err):
		return fmt.Errorf("%w: the server requires another scheme than a password, such as SASL, which is not supported; add digest to its enforce.auth.schemes, and remove any sessionRequireClientSASLAuth", driver.ErrRefused)
	case err == zk.ErrNoChildrenForEphemerals:
		return fmt.Errorf("%w: its path has an ephemeral node; use another name", driver.ErrKind)
	case isOverQuota(err):
		return storeutil.Full("the quota of %q is exceeded; raise it with setquota", c.dialer.Root)
	case isUnimplemented(err):
		return fmt.Errorf("%w: the server has no container nodes; use ZooKeeper 3.6 or later", driver.ErrRefused)
	case IsRejection(err):
		return fmt.Errorf("%w: %w", driver.ErrRefused, err)
	}
	cause := cmp.Or(context.Cause(c.ctx), err)
	err = fmt.Errorf("%w: %s: %v", driver.ErrUnknown, c.Addr, cause)
	if errors.Is(cause, os.ErrDeadlineExceeded) { // see rawReader
		return lockerr.WithSetting(err, "the limit for a silent server (a quarter of session_timeout)")
	}
	return err
}
