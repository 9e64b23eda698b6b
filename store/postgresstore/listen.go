package postgresstore

import (
	"context"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
)

// listenTimeout limits the setup of a listener. TCP keep-alives detect a later failure.
const listenTimeout = 10 * time.Second

// Listen uses a connection outside the pool, so that it cannot starve a small one.
func (b *backend) Listen(ctx context.Context, ready func(), released func(sqlstore.Digest), written func(d sqlstore.Digest, version int64)) error {
	setup, cancel := context.WithTimeout(ctx, listenTimeout)
	defer cancel()
	config, err := b.listenConfig(setup)
	if err != nil {
		return err
	}
	config.OnNotification = func(_ *pgconn.PgConn, n *pgconn.Notification) {
		if r := record(strings.Split(n.Payload, ":")); len(r) == 1 {
			released(sqlstore.Digest(r.fromHex(0)))
		} else {
			written(sqlstore.Digest(r.fromHex(0)), r.int(1))
		}
	}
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
