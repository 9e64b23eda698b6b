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
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
)

const (
	erAccessDenied    = 1045
	erTooManyPrepared = 1461

	otherTable = "choose another table name, or create the tables as holdfast init --print shows"
)

var (
	errTemporary = fmt.Errorf("%w %w", driver.ErrRefused, driver.ErrTemporary)
	errFull      = fmt.Errorf("%w %w", driver.ErrRefused, driver.ErrFull)
	errConflict  = fmt.Errorf("%w: %w", driver.ErrRefused, sqlstore.ErrConflict)
	errNoTable   = fmt.Errorf("%w: %w", driver.ErrRefused, sqlstore.ErrNoTable)
	errReadOnly  = fmt.Errorf("%w: the server is read-only; connect to the primary", errTemporary)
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
	class, remedy := classifyReply(errorNumber(err))
	if class == nil {
		class, remedy = classifyFailure(err)
	}
	switch {
	case class == errReadOnly:
		p.reconnect()
		return class
	case class == errNoTable:
		return class
	case remedy == "":
		return fmt.Errorf("%w: %w", class, err)
	}
	return fmt.Errorf("%w: %w; %s", class, err, remedy)
}

// classifyReply knows the replies that prove that a statement had no effect. Others,
// such as that to a killed statement, can follow a commit.
func classifyReply(number uint16) (class error, remedy string) {
	switch number {
	case 1205, 1213, 1020, 1412, 1615, 3101: // lock timeout, deadlock, changed row or table, failed certification
		return errConflict, ""
	case 1146:
		return errNoTable, ""
	case 1290, 1792, 1836, 1874:
		return errReadOnly, ""
	case erAccessDenied, 1698:
		return driver.ErrRefused, "check the user and password, and whether the account requires TLS"
	case 1044:
		return driver.ErrRefused, "check the database's name and the user's grants"
	case 1142, 1143, 1227:
		return driver.ErrRefused, "have an administrator run the output of holdfast init --print"
	case 1046:
		return driver.ErrRefused, "name a database in the DSN"
	case 1049:
		return driver.ErrRefused, "create the database or correct its name"
	case 3159:
		return driver.ErrRefused, "set tls=true"
	case 1054, 1176, 1364: // missing column or key, extra column
		return driver.ErrRefused, otherTable
	case 1064, 1235, 1406, 1665, 1820: // syntax, feature, long value, binlog format, expired password
		return driver.ErrRefused, ""
	case 1040, 1203, 1226:
		return errTemporary, "raise the limit or close other connections"
	case 1047: // a Galera node without a quorum
		return errTemporary, "connect to a node that has joined its cluster"
	case 1021, 1114:
		return errFull, "free disk space on the server"
	case 1690, 3819, 4025:
		return driver.ErrCorrupt, "a token is too large, so correct the lock's row or token_floor"
	}
	return nil, ""
}

func classifyFailure(err error) (class error, remedy string) {
	_, notSent := errors.AsType[notSentError](err)
	_, badCertificate := errors.AsType[*tls.CertificateVerificationError](err)
	netErr, _ := errors.AsType[*net.OpError](err)
	switch number := errorNumber(err); {
	case badCertificate:
		return driver.ErrRefused, "check the trusted authorities (tls_ca) and the server's name"
	case errors.Is(err, mysql.ErrNoTLS):
		return driver.ErrRefused, "enable TLS on the server"
	case errors.Is(err, mysql.ErrCleartextPassword), errors.Is(err, mysql.ErrNativePassword),
		errors.Is(err, mysql.ErrOldPassword), errors.Is(err, mysql.ErrUnknownPlugin),
		notSent && number != 0 && number != 1053 && number != 1927: // not a shutdown
		return driver.ErrRefused, ""
	case netErr != nil && netErr.Op == "dial":
		return driver.ErrUnavailable, "check the address and that the server is running"
	case notSent && errors.Is(err, context.DeadlineExceeded):
		return driver.ErrUnavailable, "check that MySQL answers at this address and that the pool has a free connection"
	case notSent, errors.Is(err, sqldriver.ErrBadConn):
		return driver.ErrUnavailable, ""
	}
	return driver.ErrUnknown, ""
}
