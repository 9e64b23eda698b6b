package mysqlstore

import (
	"context"
	"database/sql"
	"time"

	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
	"github.com/holdfast-go/holdfast/store/internal/standin"
)

// The suffixes of the grant statements that pass the pause.
const forStandIns, forCluster = "_stand_in", "_cluster"

var grantVariants = map[string]macros{forStandIns: {"open": "TRUE", "least": "0"}, forCluster: {"open": "TRUE"}}

// hasSeveralPrimaries reports whether a server with these variables is one of several that accept writes.
// They lose no commit, and would take the row of the life in turns.
func (v variables) hasSeveralPrimaries() bool {
	return v["wsrep_on"] == "ON" || v["group_replication_single_primary_mode"] == "OFF" && v["group_replication_group_name"] != ""
}

func (b *backend) grantFile(file string, op *sqlstore.Op) string {
	switch {
	case op.StandsIn:
		return file + forStandIns
	case b.cluster.Load():
		return file + forCluster
	}
	return file
}

func (b *backend) Life(ctx context.Context) (l sqlstore.Life, err error) {
	if b.cluster.Load() {
		return sqlstore.Life{Now: time.Now().UnixMicro(), Current: true}, nil
	}
	var primary bool
	if err = b.query(ctx, plain("life", nil), nil, &l.Since, &l.Opens, &l.Now, &l.Current, &primary); err == nil && !primary {
		b.reconnect()
		err = errReadOnly
	}
	return l, err
}

func (b *backend) BeginLife(ctx context.Context, lost bool) error {
	pause := sqlstore.Pause.Microseconds()
	_, err := b.write(ctx, plain("life_begin", nil, lost, pause, pause))
	return err
}

func (b *backend) HasSeveralHosts() bool { return false }

func (b *backend) ProlongPause(ctx context.Context) error {
	_, err := b.write(ctx, plain("life_prolong", nil, standin.Prolongation.Microseconds(), standin.MaxPause.Microseconds()))
	return err
}

type asideKey struct{}

// Aside implements sqlstore.Pool. An application's sql.DB does not reveal its connector.
func (b *backend) Aside(ctx context.Context, _ time.Duration) (_ context.Context, end func()) {
	if b.connector == nil {
		return ctx, func() {}
	}
	db := sql.OpenDB(b.connector)
	return context.WithValue(ctx, asideKey{}, db), func() { db.Close() }
}
