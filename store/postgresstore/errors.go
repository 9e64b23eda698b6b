package postgresstore

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	sqldriver "database/sql/driver"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lazyregexp"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/store/internal/hosts"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
)

// SQLSTATE codes that are used outside classify.
const (
	divisionByZero        = "22012"
	noPreparedStatement   = "26000"
	invalidSchema         = "3F000"
	insufficientPrivilege = "42501"
	tooManyConnections    = "53300"
	limitExceeded         = "54000"
	adminShutdown         = "57P01"
)

const (
	shapeRemedy    = "give all clients another table name"
	connectSetting = "the limit for connecting to each address (connect_timeout, or else timeout or Options.Timeout)"
)

var (
	errNoConnection = lockerr.Matching(storeutil.ErrRefusedForNow, lockerr.ErrNoConnection)
	errReadOnly     = storeutil.Temporary("the server is a replica, or the session is read-only; connect to the primary")
)

// otherProtocol matches the errors of pgx for a greeting such as MySQL's.
var otherProtocol = lazyregexp.New(`received unexpected message|unknown message type|invalid (body|message) length|body (must have length|is invalid)`)

func refused(format string, args ...any) error {
	return fmt.Errorf("%w: %s", driver.ErrRefused, fmt.Sprintf(format, args...))
}

// A serverError is an error reply, as both pgx and lib/pq represent it.
type serverError interface {
	error
	SQLState() string
}

func sqlState(err error) string {
	if e, ok := errors.AsType[serverError](err); ok {
		return e.SQLState()
	}
	return ""
}

// describe returns the cause of a driver's error in one line.
func describe(err error) string {
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		return e.Message
	}
	if e, ok := errors.AsType[serverError](err); ok {
		return e.Error()
	}
	if e, ok := errors.AsType[*pgconn.ConnectError](err); ok {
		err = e.Unwrap()
	}
	lines := strings.Split(err.Error(), "\n") // one for each attempt
	for i, line := range lines {
		if _, cause, ok := strings.Cut(line, "dial error: "); ok {
			lines[i] = cause
		}
	}
	return strings.Join(slices.Compact(lines), ", ")
}

// wrongPassword also recognizes the reply of PgBouncer, which has one code for all errors.
func wrongPassword(err error) bool {
	return sqlState(err) == "28P01" || sqlState(err) == "08P01" && strings.Contains(err.Error(), "authentication failed")
}

// badCertificate also recognizes the errors of verify-ca, for which pgx checks the certificate itself.
func badCertificate(err error) bool {
	return errors.As(err, new(*tls.CertificateVerificationError)) || errors.As(err, new(x509.HostnameError)) ||
		errors.As(err, new(x509.UnknownAuthorityError)) || errors.As(err, new(x509.CertificateInvalidError))
}

// fromPooler recognizes an error of PgBouncer or Pgpool-II. PostgreSQL names the function that raised it.
func fromPooler(err error) bool {
	e, ok := errors.AsType[*pgconn.PgError](err)
	return ok && e.Routine == ""
}

// classify returns err as an error of package driver. A statement that was sent counts
// as refused only if the reply proves that it was rolled back.
func classify(err error, sent bool) error {
	if err == nil {
		return nil
	}
	code, kind, remedy := sqlState(err), driver.ErrRefused, ""
	is := func(prefixes ...string) bool {
		return slices.ContainsFunc(prefixes, func(p string) bool { return strings.HasPrefix(code, p) })
	}
	switch {
	case is("40001", "40P01", "55P03"): // serialization failure, deadlock, lock timeout
		return storeutil.Temporary("%w", sqlstore.ErrConflict)
	case is("42P01"):
		return sqlstore.ErrNoTable
	case is("25006"), errors.Is(err, pgconn.ErrReadOnlyConnection), errors.Is(err, pgconn.ErrStandbyConnection):
		return errReadOnly
	case wrongPassword(err):
		remedy = "check the user and the password"
	case is("28"):
		remedy = "check the user, sslmode and the server's pg_hba.conf"
	case is("3D000"):
		remedy = "correct the name, or create the database if no client uses the store yet"
	case is(insufficientPrivilege) && sent:
		remedy = "have an administrator run the output of holdfast init --print"
	case is("42704", "22023") && !sent, is("08P01") && strings.Contains(err.Error(), "startup parameter"):
		remedy = "correct that parameter; the locks are selected by postgres://HOST:PORT/DATABASE?table=SCHEMA.NAME"
	case is("42703", "42804", "42P10", "42P07", "23502"): // another column, type, key or table
		remedy = shapeRemedy
	case is("22003"):
		kind, remedy = driver.ErrCorrupt, "lower the token that has reached 2^53"
	case is("53100"):
		kind, remedy = storeutil.ErrRefusedAsFull, "free disk space on the server"
	case is(tooManyConnections):
		kind, remedy = errNoConnection, "raise the connection limit, or connect through a pooler"
	case fromPooler(err) && strings.HasPrefix(describe(err), "no more connections"):
		kind, remedy = errNoConnection, "raise the pooler's limit"
	case is("53", "57014", "57P03"): // short of resources, statement timeout, starting or stopping
		kind = storeutil.ErrRefusedForNow
	case badCertificate(err):
		remedy = "check the host name, and set sslrootcert or tls_ca to the server's CA certificate, or use only sslmode=require to accept any"
	case code == "" && !sent && strings.HasSuffix(err.Error(), "server refused TLS connection"):
		remedy = "enable TLS on the server, or change sslmode"
	case code == "" && !sent && otherProtocol().MatchString(err.Error()):
		return fmt.Errorf("%w: the server's reply is not PostgreSQL's protocol; check the port and the URL's scheme", driver.ErrUnavailable)
	case code == "" && !sent && (hosts.IsClosed(err) || errors.Is(err, io.ErrUnexpectedEOF)):
		kind, remedy = driver.ErrUnavailable, "the connection was closed during the login; "+hosts.ProxyHint
	case sent && errors.Is(err, sqldriver.ErrBadConn):
		// The connection was probably stale, so another one will work. lib/pq also says this after the statement has run.
		kind = lockerr.Matching(driver.ErrUnknown, driver.ErrTemporary)
	case code == "", is("08", "40", "57", "58", "XX"): // The connection or the server failed.
		if kind = driver.ErrUnavailable; sent {
			kind = driver.ErrUnknown
		}
	}
	if remedy == "" && fromPooler(err) {
		remedy = "a pooler reports this, so check its settings and its connection to the server"
	}
	if remedy != "" {
		remedy = "; " + remedy
	}
	cause := lockerr.Matching(errors.New(describe(err)), err)
	classified := fmt.Errorf("%w: %w%s", kind, cause, remedy)
	if _, connecting := errors.AsType[*pgconn.ConnectError](err); connecting && (pgconn.Timeout(err) || errors.Is(err, context.DeadlineExceeded)) {
		return lockerr.WithSetting(classified, connectSetting)
	}
	return classified
}
