package mysqlstore

import (
	"context"
	"crypto/tls"
	sqldriver "database/sql/driver"
	"errors"
	"fmt"
	"net"

	"github.com/go-sql-driver/mysql"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/store/internal/hosts"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
)

const (
	erAccessDenied    = 1045
	erNoDatabase      = 1049
	erDuplicateColumn = 1060
	erTooManyPrepared = 1461

	otherTable = "give all clients another table name, or create the tables as holdfast init --print shows"
)

var (
	errNoConnection = lockerr.Matching(storeutil.ErrRefusedForNow, lockerr.ErrNoConnection)
	errConflict     = fmt.Errorf("%w: %w", driver.ErrRefused, sqlstore.ErrConflict)
	errPoolFull     = errors.New("all connections of the sql.DB (SetMaxOpenConns) are in use; give Holdfast a pool of its own")
	errReadOnly     = storeutil.Temporary("the server is read-only; connect to the primary")
)

// A notSentError proves that a statement did not run.
type notSentError struct{ error }

func (e notSentError) Unwrap() error { return e.error }

// errorNumber returns the number of the server's error, or 0 if err is not a reply.
func errorNumber(err error) uint16 {
	if reply, ok := errors.AsType[*mysql.MySQLError](err); ok {
		return reply.Number
	}
	return 0
}

// classify turns an error of database/sql into one of package driver.
func (p *pool) classify(err error) error {
	if err == nil {
		return nil
	}
	remedy, class := classifyReply(errorNumber(err))
	if class == nil {
		remedy, class = classifyFailure(err)
	}
	switch {
	case class == errReadOnly:
		p.reconnect()
		return class
	case class == sqlstore.ErrNoTable:
		return class
	case errorNumber(err) == erNoDatabase && !errors.As(err, new(notSentError)): // It was dropped.
		return lockerr.Matching(fmt.Errorf("%w: %w; %s", class, err, remedy), sqlstore.ErrNoTable)
	case remedy == "":
		return fmt.Errorf("%w: %w", class, err)
	}
	return fmt.Errorf("%w: %w; %s", class, err, remedy)
}

// classifyReply knows the replies that prove that a statement had no effect. Others,
// such as that to a killed statement, can follow a commit.
func classifyReply(number uint16) (remedy string, class error) {
	switch number {
	case 1205, 1213, 1020, 1412, 1615, 3101: // lock timeout, deadlock, changed row or table, failed certification
		return "", errConflict
	case 1146:
		return "", sqlstore.ErrNoTable
	case 1015, 1036, 1290, 1792, 1836, 1874:
		return "", errReadOnly
	case erAccessDenied, 1698:
		return "check the user and password, and whether the account requires TLS", driver.ErrRefused
	case 1044:
		return "check the database's name and the user's grants, which must be for the account's host", driver.ErrRefused
	case 1142, 1143, 1227:
		return "have an administrator run the output of holdfast init --print, with the account's host in place of % in its grants", driver.ErrRefused
	case 1046:
		return "name a database in the DSN", driver.ErrRefused
	case erNoDatabase:
		return "create the database or correct its name", driver.ErrRefused
	case 3159:
		return "set tls=true", driver.ErrRefused
	case 1054, 1176, 1364: // missing column or key, extra column
		return otherTable, driver.ErrRefused
	case 1064, 1235, 1406, 1665, 1820: // syntax, feature, long value, binlog format, expired password
		return "", driver.ErrRefused
	case 1040, 1203, 1226:
		return "raise the limit or close other connections", errNoConnection
	case 9001, 9002, 9005, 9006: // ProxySQL
		return "a proxy reports this, so check its servers and settings", driver.ErrUnknown
	case 1047: // a Galera node without a quorum
		return "connect to a node that has joined its cluster", storeutil.ErrRefusedForNow
	case 1021, 1114:
		return "free disk space on the server", storeutil.ErrRefusedAsFull
	case 1690, 3819, 4025:
		return "a token is too large, so correct the lock's row or token_floor", driver.ErrCorrupt
	}
	return "", nil
}

func classifyFailure(err error) (remedy string, class error) {
	_, notSent := errors.AsType[notSentError](err)
	_, badCertificate := errors.AsType[*tls.CertificateVerificationError](err)
	netErr, _ := errors.AsType[*net.OpError](err)
	switch number := errorNumber(err); {
	case badCertificate:
		return "check the trusted authorities (tls_ca) and the server's name", driver.ErrRefused
	case errors.Is(err, mysql.ErrNoTLS):
		return "enable TLS on the server", driver.ErrRefused
	case errors.Is(err, mysql.ErrCleartextPassword), errors.Is(err, mysql.ErrNativePassword),
		errors.Is(err, mysql.ErrOldPassword), errors.Is(err, mysql.ErrUnknownPlugin),
		notSent && number != 0 && number != 1053 && number != 1927: // not a shutdown
		return "", driver.ErrRefused
	case notSent && (errors.Is(err, mysql.ErrInvalidConn) || hosts.IsClosed(err)):
		return "the connection was closed during the login; " + hosts.ProxyHint, driver.ErrUnavailable
	case netErr != nil && netErr.Op == "dial":
		return "check the address and that the server is running", driver.ErrUnavailable
	case notSent && errors.Is(err, context.DeadlineExceeded):
		return "check that MySQL answers at this address", driver.ErrUnavailable
	case notSent, errors.Is(err, sqldriver.ErrBadConn):
		return "", driver.ErrUnavailable
	}
	return "", driver.ErrUnknown
}
