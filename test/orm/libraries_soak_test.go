//go:build soak

package orm

import (
	"context"
	"database/sql"
	"fmt"

	"github.com/jmoiron/sqlx"
	"github.com/uptrace/bun"
	"github.com/uptrace/bun/dialect/mysqldialect"
	"github.com/uptrace/bun/dialect/pgdialect"
	"github.com/zeromicro/go-zero/core/logx"
	zerosqlx "github.com/zeromicro/go-zero/core/stores/sqlx"
	gormmysql "gorm.io/driver/mysql"
	gormpostgres "gorm.io/driver/postgres"
	"gorm.io/gorm"
	"gorm.io/gorm/logger"

	"github.com/holdfast-go/holdfast/fence"
)

// A library is one way to run transactions.
type library struct {
	pool     any // what the program has outside a transaction
	transact func(context.Context, func(transaction) error) error
}

// A transaction works on the table seats, in its library's usual way.
type transaction struct {
	value  any // what the guide passes to the fence
	exec   func(query string) error
	count  func() (int, error)
	insert func(number int) error
	nest   func(func(transaction) error) error // nil if the library has no nested transactions
}

// A Seat is a row of the table seats.
type Seat struct {
	ID     int `bun:",pk,autoincrement"`
	Number int
}

const countSeats = "SELECT COUNT(*) FROM seats"

func insertSeat(number int) string {
	return fmt.Sprintf("INSERT INTO seats (number) VALUES (%d)", number)
}

var libraries = map[string]func(database) library{
	"gorm":          func(d database) library { return openGORM(d, false) },
	"gorm-prepared": func(d database) library { return openGORM(d, true) },
	"go-zero": func(d database) library {
		return openGoZero(d, func(s zerosqlx.Session) zerosqlx.Session { return s })
	},
	"go-zero-model": func(d database) library { // Its generated models wrap the session.
		return openGoZero(d, func(s zerosqlx.Session) zerosqlx.Session { return zerosqlx.NewSqlConnFromSession(s) })
	},
	"sqlx": openSQLX,
	"bun":  openBun,
}

func openGORM(d database, prepare bool) library {
	dialector := gormpostgres.New(gormpostgres.Config{Conn: d.DB})
	if d.dialect == fence.MySQL {
		dialector = gormmysql.New(gormmysql.Config{Conn: d.DB})
	}
	db := must(gorm.Open(dialector, &gorm.Config{PrepareStmt: prepare, Logger: logger.Discard}))
	return library{pool: db, transact: func(ctx context.Context, fn func(transaction) error) error {
		return inGORM(db.WithContext(ctx), fn)
	}}
}

func inGORM(db *gorm.DB, fn func(transaction) error) error {
	return db.Transaction(func(tx *gorm.DB) error {
		return fn(transaction{
			value: tx,
			exec:  func(query string) error { return tx.Exec(query).Error },
			count: func() (int, error) {
				var n int64
				err := tx.Model(&Seat{}).Count(&n).Error
				return int(n), err
			},
			insert: func(n int) error { return tx.Create(&Seat{Number: n}).Error },
			nest:   func(fn func(transaction) error) error { return inGORM(tx, fn) },
		})
	})
}

func openGoZero(d database, wrap func(zerosqlx.Session) zerosqlx.Session) library {
	logx.Disable()
	conn := zerosqlx.NewSqlConnFromDB(d.DB)
	return library{pool: conn, transact: func(ctx context.Context, fn func(transaction) error) error {
		return conn.TransactCtx(ctx, func(ctx context.Context, session zerosqlx.Session) error {
			session = wrap(session)
			return fn(transaction{
				value: session,
				exec:  func(query string) error { return errorOf(session.ExecCtx(ctx, query)) },
				count: func() (n int, err error) {
					err = session.QueryRowCtx(ctx, &n, countSeats)
					return n, err
				},
				insert: func(n int) error { return errorOf(session.ExecCtx(ctx, insertSeat(n))) },
			})
		})
	}}
}

func openSQLX(d database) library {
	db := sqlx.NewDb(d.DB, string(d.dialect))
	return library{pool: db, transact: func(ctx context.Context, fn func(transaction) error) error {
		tx, err := db.BeginTxx(ctx, nil)
		if err != nil {
			return err
		}
		defer tx.Rollback()
		err = fn(transaction{
			value: tx,
			exec:  func(query string) error { return errorOf(tx.ExecContext(ctx, query)) },
			count: func() (n int, err error) {
				err = tx.GetContext(ctx, &n, countSeats)
				return n, err
			},
			insert: func(n int) error {
				return errorOf(tx.NamedExecContext(ctx, "INSERT INTO seats (number) VALUES (:number)", Seat{Number: n}))
			},
		})
		if err != nil {
			return err
		}
		return tx.Commit()
	}}
}

func openBun(d database) library {
	db := bun.NewDB(d.DB, pgdialect.New())
	if d.dialect == fence.MySQL {
		db = bun.NewDB(d.DB, mysqldialect.New())
	}
	return library{pool: db, transact: func(ctx context.Context, fn func(transaction) error) error {
		return inBun(ctx, db, fn)
	}}
}

func inBun(ctx context.Context, db bun.IDB, fn func(transaction) error) error {
	return db.RunInTx(ctx, &sql.TxOptions{}, func(ctx context.Context, tx bun.Tx) error {
		return fn(transaction{
			value: tx,
			exec:  func(query string) error { return errorOf(tx.ExecContext(ctx, query)) },
			count: func() (n int, err error) {
				err = tx.NewSelect().Model(&Seat{}).ColumnExpr("COUNT(*)").Scan(ctx, &n)
				return n, err
			},
			insert: func(n int) error { return errorOf(tx.NewInsert().Model(&Seat{Number: n}).Exec(ctx)) },
			nest:   func(fn func(transaction) error) error { return inBun(ctx, tx, fn) },
		})
	})
}

func errorOf[T any](_ T, err error) error { return err }

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
