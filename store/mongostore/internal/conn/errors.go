package conn

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"

	"go.mongodb.org/mongo-driver/v2/mongo"
	mongodriver "go.mongodb.org/mongo-driver/v2/x/mongo/driver"
	"go.mongodb.org/mongo-driver/v2/x/mongo/driver/description"
	"go.mongodb.org/mongo-driver/v2/x/mongo/driver/topology"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/hosts"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
	"github.com/holdfast-go/holdfast/store/kvstore"
)

// These error codes come from a standalone server.
const (
	NotAReplicaSet  = 123
	NoChangeStreams = 40573
)

const (
	unauthorized          = 13
	maxTimeExpired        = 50
	validationFailed      = 121
	notSupportedOnView    = 166
	ingressRateExceeded   = 462
	atlasError            = 8000
	notWritablePrimary    = 10107
	duplicateKey          = 11000
	databaseDiffersInCase = 13297
	notPrimaryForRead     = 13435
	notPrimaryOrSecondary = 13436
	outOfDiskSpace        = 14031
	tooManyRequests       = 16500
)

// isFailover matches the codes of a server that shuts down, or is no longer the primary.
func isFailover(code int32) bool {
	return slices.Contains([]int32{91, 187, 189, 11600, 11602, notWritablePrimary, notPrimaryForRead, notPrimaryOrSecondary}, code)
}

// isUnsupported matches the codes for an unknown command, option, stage or variable.
func isUnsupported(code int32) bool {
	return slices.Contains([]int32{2, 9, 20, 59, 72, 115, 238, 303, 304, 17276, 40324, NotAReplicaSet, NoChangeStreams}, code)
}

// Code returns the code with which the server failed a command, or 0.
func Code(err error) int32 {
	e, _ := errors.AsType[mongo.CommandError](err)
	return e.Code
}

// notSent marks a failure to start the driver.
type notSent struct{ error }

func (e notSent) Unwrap() error { return e.error }

// quoted keeps the text of a server short and on one line.
type quoted struct{ error }

func (e quoted) Error() string { return fmt.Sprintf("%.200q", e.error.Error()) }
func (e quoted) Unwrap() error { return e.error }

func is[E error](err error) bool {
	_, ok := errors.AsType[E](err)
	return ok
}

func mentions(err error, text string) bool { return err != nil && strings.Contains(err.Error(), text) }

func inHandshake(err error) bool { return mentions(err, "during connection handshake") }

// poolCleared reports whether the driver gave a request no connection because another one had failed.
func poolCleared(err error) bool {
	var e mongodriver.RetryablePoolError
	return errors.As(err, &e) && e.Retryable()
}

func isLoginFailure(err error) bool {
	return mentions(err, "error SASLprepping") || inHandshake(err) && mentions(err, "auth error") &&
		(mentions(err, "(AuthenticationFailed)") || mentions(err, "(AtlasError)") || mentions(err, "(UserNotFound)") ||
			mentions(err, "(MechanismUnavailable)"))
}

func isLoggedOut(err error) bool {
	return Code(err) == unauthorized && mentions(err, "requires authentication")
}

// stillConnecting reports whether the driver gave up although some server has not failed.
func stillConnecting(err error) bool {
	e, _ := errors.AsType[topology.ServerSelectionError](err)
	return errors.Is(err, context.DeadlineExceeded) && (is[topology.WaitQueueTimeoutError](err) ||
		slices.ContainsFunc(e.Desc.Servers, func(s description.Server) bool { return s.LastError == nil }))
}

// classify says of an error whether the request can have had an effect, and what to do.
func (c *Client) classify(ctx context.Context, err error, writes bool) error {
	if err == nil {
		return nil
	}
	selection, noServer := errors.AsType[topology.ServerSelectionError](err)
	switch {
	case isLoginFailure(err):
		return fmt.Errorf("%w: MongoDB did not accept the login; check the user, the password and authSource, which is often admin", driver.ErrRefused)
	case noServer:
		return fmt.Errorf("%w: %s", driver.ErrUnavailable, c.whyNoPrimary(ctx, selection.Desc.Servers))
	case c.Borrowed() && is[topology.WaitQueueTimeoutError](err) && errors.Is(err, context.DeadlineExceeded):
		return fmt.Errorf("%w: %w; if the application keeps that pool busy, give Holdfast a client of its own", driver.ErrUnavailable, err)
	case is[notSent](err), is[topology.WaitQueueTimeoutError](err), poolCleared(err), inHandshake(err), errors.Is(err, mongo.ErrClientDisconnected):
		return fmt.Errorf("%w: %w", driver.ErrUnavailable, err)
	}
	if refusal := c.refusal(err); refusal != nil {
		return refusal
	}
	class := driver.ErrUnavailable
	if writes {
		class = driver.ErrUnknown
	}
	switch {
	case is[mongo.WriteException](err), Code(err) == maxTimeExpired:
		return fmt.Errorf("%w: %w; check that a majority of the members is running and has caught up", class, quoted{err})
	case Code(err) != 0:
		err = quoted{err}
	}
	return fmt.Errorf("%w: %w", class, err)
}

// refusal returns nil unless the server has said that it did nothing.
func (c *Client) refusal(err error) error {
	e, _ := errors.AsType[mongo.CommandError](err)
	place := c.Config.Database + "." + c.Config.Collection
	refused := func(format string, args ...any) error {
		return fmt.Errorf("%w: %w", driver.ErrRefused, fmt.Errorf(format, args...))
	}
	switch code := e.Code; {
	case code == duplicateKey && mentions(err, " index: _id_ "), code == duplicateKey && !mentions(err, " index: "):
		return kvstore.ErrConflict
	case code == duplicateKey, code == validationFailed, code == notSupportedOnView:
		return refused("%q is a view, or has a unique index or a validator that rejects locks; give them a collection of their own", place)
	case isLoggedOut(err):
		return refused("MongoDB requires a login; put USER:PASSWORD@ before the hosts")
	case code == unauthorized, code == atlasError && mentions(err, "not allowed to do action"): // The text repeats the request.
		return refused("the user lacks %s on %q; grant that, or the role readWrite on the database", missingRight(err), place)
	case code == databaseDiffersInCase:
		return c.otherCapitalsError()
	case code == notWritablePrimary, code == notPrimaryForRead, code == notPrimaryOrSecondary:
		return storeutil.Temporary("the server is not the primary; wait for the election, or list all members without directConnection")
	case code == ingressRateExceeded, code == tooManyRequests:
		return storeutil.Temporary("MongoDB is throttling requests; lower the load or raise the limit")
	case code == outOfDiskSpace, code == atlasError && mentions(err, "space quota"):
		return storeutil.Full("MongoDB is out of space; delete data or add storage")
	case isUnsupported(code), code != 0 && mentions(err, "not supported"), code == 0 && mentions(err, "wire version"):
		return refused("the server does not support a request: %w; locks need an ordinary collection on MongoDB 4.4 or later, and cannot work on Amazon DocumentDB", quoted{err})
	}
	return nil
}

// missingRight infers an action from the request that the server quotes in its refusal.
func missingRight(err error) string {
	for _, r := range [][2]string{
		{"remove: true", "remove"},
		{"upsert: true", "insert or update"},
		{"findAndModify:", "update"},
		{"$changeStream", "changeStream"},
		{"aggregate:", "find"},
	} {
		if mentions(err, r[0]) {
			return "the action " + r[1]
		}
	}
	return "a right"
}

func (c *Client) whyNoPrimary(ctx context.Context, servers []description.Server) string {
	if len(servers) == 0 {
		return "no listed server belongs to the replica set; check the hosts and replicaSet"
	}
	why := "no reply from " + servers[0].Addr.String()
	if slices.ContainsFunc(servers, func(s description.Server) bool { return s.Kind != description.Unknown }) {
		why = "no primary was found; check that the replica set is initiated, and that a majority of its members is running and reachable"
	} else if i := slices.IndexFunc(servers, func(s description.Server) bool { return s.LastError != nil }); i >= 0 {
		addr, err := servers[i].Addr.String(), servers[i].LastError
		why = fmt.Sprintf("%s: %v; %s", addr, err, c.remedy(ctx, addr, err))
	} else if c.Config.Direct && strings.Contains(c.Config.URI, "replicaset=") {
		why += ", or it belongs to another set; check replicaSet"
	}
	return why
}

func (c *Client) remedy(ctx context.Context, addr string, err error) string {
	announced := strings.HasPrefix(c.Config.URI, "mongodb:") && !strings.Contains(strings.ToLower(c.Config.URI), strings.TrimSuffix(addr, ":27017"))
	switch {
	case c.Borrowed():
	case mentions(err, "x509:"):
		return "check tls_ca and tls_server_name"
	case announced:
		return "the replica set announces this address, so make it reachable, or set directConnection=true for a single member"
	case hosts.IsAlert(err):
		return "check tls_cert and tls_key, and on Atlas the IP access list"
	case !hosts.IsClosed(err):
	case c.Config.TLS != nil:
		return "check that the port serves TLS, and tls_cert and tls_key; " + hosts.ProxyHint
	default:
		switch hosts.ServesTLS(ctx, new(net.Dialer).DialContext, hosts.Server{Host: addr, Addr: addr}) {
		case hosts.Yes:
			return "the port needs tls=true"
		case hosts.Inconclusive:
			return "if the port serves TLS, set tls=true; " + hosts.ProxyHint
		}
		return hosts.ProxyHint
	}
	return "check that MongoDB is running at that address"
}
