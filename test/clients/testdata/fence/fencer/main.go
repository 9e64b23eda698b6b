// Fencer locks, fences and runs statements for a test; see fencer_soak_test.go. It also builds with the releases.
package main

import (
	"bufio"
	"context"
	"database/sql"
	"fmt"
	"net"
	"net/url"
	"os"
	"strings"

	_ "github.com/go-sql-driver/mysql"
	_ "github.com/jackc/pgx/v5/stdlib"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/fence"
	_ "github.com/holdfast-go/holdfast/store/redisstore"
)

var ctx = context.Background()

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func main() {
	locks := must(holdfast.Open(ctx, os.Getenv("HOLDFAST_STORE"), nil))
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	fmt.Println(listener.Addr())
	for {
		go serve(must(listener.Accept()), locks)
	}
}

type session struct {
	locks  *holdfast.Client
	db     *sql.DB
	guard  *fence.SQL
	tx     *sql.Tx
	leases map[string]*holdfast.Lease
}

func serve(conn net.Conn, locks *holdfast.Client) {
	u := must(url.Parse(os.Getenv("DATABASE_URL")))
	driver, source := "pgx", u.String()
	if u.Scheme == "mysql" {
		driver, source = "mysql", fmt.Sprintf("%s@tcp(%s)%s", u.User, u.Host, u.Path)
	}
	s := session{locks: locks, db: must(sql.Open(driver, source)), leases: map[string]*holdfast.Lease{}}
	defer s.db.Close()
	s.db.SetMaxOpenConns(1) // A setting must reach the next transaction.
	s.guard = must(fence.NewSQL(ctx, s.db, fence.Dialect(u.Scheme), nil))
	for lines := bufio.NewScanner(conn); lines.Scan(); {
		if value, err := s.perform(lines.Text()); err != nil {
			fmt.Fprintln(conn, "error", err)
		} else {
			fmt.Fprintln(conn, "ok", value)
		}
	}
}

func (s *session) perform(line string) (value string, err error) {
	switch verb, name, _ := strings.Cut(line, " "); verb {
	case "lock":
		s.leases[name], err = s.locks.Mutex(name, nil).Lock(ctx)
	case "write-lock":
		s.leases[name], err = s.locks.RWMutex(name, nil).Lock(ctx)
	case "read-lock":
		s.leases[name], err = s.locks.RWMutex(name, nil).RLock(ctx)
	case "unlock":
		err = s.leases[name].Unlock()
	case "detach":
		value = string(must(s.leases[name].Detach(ctx)))
	case "adopt":
		handle := holdfast.Handle(name)
		s.leases[handle.Name()], err = s.locks.Adopt(ctx, handle, nil)
	case "fence":
		check := s.guard.Check
		if s.leases[name].Kind() == "read" {
			check = s.guard.RCheck
		}
		err = check(ctx, s.tx, s.leases[name])
	case "BEGIN":
		s.tx, err = s.db.Begin()
	case "COMMIT":
		err = s.tx.Commit()
		s.tx = nil
	case "ROLLBACK":
		if s.tx != nil {
			s.tx.Rollback() // A failed fence has ended it already.
		}
		s.tx = nil
	case "SELECT":
		err = s.tx.QueryRow(line).Scan(&value)
	default:
		if s.tx == nil {
			_, err = s.db.Exec(line)
		} else {
			_, err = s.tx.Exec(line)
		}
	}
	return value, err
}
