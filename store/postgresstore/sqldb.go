package postgresstore

import (
	"context"
	"database/sql"
	sqldriver "database/sql/driver"
	"errors"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/holdfast-go/holdfast/internal/task"
)

// sqlDatabase is a database on the user's sql.DB.
type sqlDatabase struct {
	connRunner
	db *sql.DB
}

func (*sqlDatabase) connect(context.Context) error { return nil }
func (d *sqlDatabase) PoolSize() int               { return d.db.Stats().MaxOpenConnections }
func (d *sqlDatabase) IdleConns() int              { return d.db.Stats().Idle }
func (*sqlDatabase) OwnsPool() bool                { return false }
func (*sqlDatabase) CloseIdle(int)                 {}
func (*sqlDatabase) Close()                        {}

func (*sqlDatabase) moveTo(string) bool { return false }

func (*sqlDatabase) Aside(ctx context.Context, _ time.Duration) (context.Context, func()) {
	return ctx, func() {}
}

func (d *sqlDatabase) Full() bool {
	stats := d.db.Stats()
	return stats.InUse > 0 && stats.InUse == stats.MaxOpenConnections
}

func (d *sqlDatabase) query(ctx context.Context, st statement, args ...string) ([]record, error) {
	open := func() int { return d.db.Stats().OpenConnections }
	return skipClosed(ctx, open, func() ([]record, error) { return d.queryOnce(ctx, st, args) })
}

// queryOnce uses a goroutine, because lib/pq outlasts its context if the server is silent.
func (d *sqlDatabase) queryOnce(ctx context.Context, st statement, args []string) ([]record, error) {
	var records []record
	connected, done := make(chan struct{}), make(chan error, 1)
	go func() {
		// A sql.Conn, unlike a sql.DB, never repeats a statement.
		c, err := d.db.Conn(ctx)
		if err != nil {
			done <- classify(err, false)
			return
		}
		close(connected)
		records, err = d.querySQLConn(ctx, c, st, args)
		c.Close()
		done <- err
	}()
	select {
	case err := <-done:
		if ctx.Err() == nil { // Otherwise the driver may have canceled the wait for a standby.
			return records, err
		}
	case <-ctx.Done():
	}
	if task.IsClosed(connected) {
		return nil, classify(ctx.Err(), true)
	}
	if d.Full() {
		return nil, exhausted(d.PoolSize(), ctx.Err())
	}
	return nil, classify(ctx.Err(), false)
}

func (d *sqlDatabase) querySQLConn(ctx context.Context, c *sql.Conn, st statement, args []string) (records []record, err error) {
	if err := ctx.Err(); err != nil { // The caller may have reported that nothing was sent.
		return nil, err
	}
	err = c.Raw(func(raw any) error {
		p, ok := raw.(interface{ Conn() *pgx.Conn })
		if !ok {
			return errors.ErrUnsupported
		}
		records, err = d.queryConn(ctx, p.Conn(), false, st, args)
		return err
	})
	if err == errors.ErrUnsupported {
		records, err = queryAnyDriver(ctx, c, st, args)
		if err == nil && st.then != nil { // The first statement is committed. If this one fails, tickets expire and waiters poll.
			_, _ = queryAnyDriver(ctx, c, *st.then, st.then.args)
		}
		err = classify(err, true)
	}
	if errors.Is(err, errReadOnly) { // A new connection may reach a new primary.
		_ = c.Raw(func(any) error { return sqldriver.ErrBadConn })
	}
	return records, err
}

func queryAnyDriver(ctx context.Context, c *sql.Conn, st statement, args []string) (records []record, err error) {
	if st.name == "" {
		_, err := c.ExecContext(ctx, st.text)
		return nil, err
	}
	values := make([]any, len(args))
	for i, arg := range args {
		values[i] = arg
	}
	rows, err := c.QueryContext(ctx, st.text, values...)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	columns, err := rows.Columns()
	if err != nil {
		return nil, err
	}
	fields := make([]any, len(columns))
	for i := range fields {
		fields[i] = new(sql.NullString)
	}
	for rows.Next() {
		if err := rows.Scan(fields...); err != nil {
			return nil, err
		}
		r := make(record, len(fields))
		for i, f := range fields {
			r[i] = f.(*sql.NullString).String
		}
		records = append(records, r)
	}
	if err := rows.Err(); err != nil {
		return nil, err
	}
	return records, nil
}
