package postgresstore

import (
	"context"
	"errors"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

// listenTimeout limits the setup of a listener. TCP keep-alives detect a later failure.
const listenTimeout = 10 * time.Second

// Listen uses a connection outside the pool, so that it cannot starve a small one.
func (b *backend) Listen(ctx context.Context, ready func(), released func(name string)) error {
	setup, cancel := context.WithTimeout(ctx, listenTimeout)
	defer cancel()
	config, err := b.listenConfig(setup)
	if err != nil {
		return err
	}
	config.OnNotification = func(_ *pgconn.PgConn, n *pgconn.Notification) { released(record{n.Payload}.fromHex(0)) }
	conn, err := pgconn.ConnectConfig(setup, &config.Config)
	if err != nil {
		return err
	}
	defer conn.Close(context.Background()) // It only writes a few bytes.
	if err = conn.Exec(setup, "LISTEN "+quote(b.table.name)).Close(); err != nil {
		return err
	}
	for ready(); err == nil; {
		err = conn.WaitForNotification(ctx)
	}
	return err
}

// checkDirect returns errors.ErrUnsupported if c leads to a pooler. LISTEN would succeed
// there, but the notifications would go to the pooler's other clients.
func checkDirect(ctx context.Context, c *pgx.Conn, owned bool) error {
	s, err := sessionOf(ctx, c, owned)
	if err == nil && !s.direct {
		return errors.ErrUnsupported
	}
	return err
}
