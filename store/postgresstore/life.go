package postgresstore

import (
	"context"
	"strconv"

	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
	"github.com/holdfast-go/holdfast/store/internal/standin"
)

// current returns the condition that the row of the life is current, and meets another.
func (t table) current(other string) string {
	return `EXISTS (SELECT FROM ` + t.locks() + ` WHERE name = ` + lifeName + ` AND owner = concat(` + serverStart + `, ' ', tableoid) AND ` + other + `)`
}

// open returns the condition that the row of the life is current, and that its pause is over.
func (t table) open() string {
	return t.current(`granted_at NOT BETWEEN now() AND now() + interval '` + interval(sqlstore.MaxPauseLeft) + `'`)
}

// grant returns st, or for stand-ins their variant of its file.
func (b *backend) grant(st statement, file string, ops []*sqlstore.Op) statement {
	if ops[0].StandsIn {
		return b.statements.Load().load(file, "{open}", "true", "{least}", "0")
	}
	return st
}

func (b *backend) Life(ctx context.Context) (sqlstore.Life, error) {
	rows, err := b.query(ctx, b.statements.Load().life)
	if err != nil {
		return sqlstore.Life{}, err
	}
	r := rows[0]
	b.setClock(r.int(2)) // The deadline of a stand-in needs the clock of the new server.
	return sqlstore.Life{Since: r.int(0), Opens: r.int(1), Now: r.int(2), Current: r.bool(3)}, nil
}

// BeginLife writes nothing if its statement reaches another server than the one that it has examined.
func (b *backend) BeginLife(ctx context.Context, lost bool) error {
	own, err := b.choosePrimary(ctx)
	if err == nil {
		t := b.statements.Load().table
		_, err = b.query(ctx, t.load("life_begin"), t.locks(), own.server, own.timeline,
			strconv.FormatBool(own.clean), interval(sqlstore.Pause), strconv.FormatBool(lost))
	}
	return err
}

func (b *backend) ProlongPause(ctx context.Context) error {
	_, err := b.query(ctx, b.statements.Load().load("life_prolong"), interval(standin.Prolongation), interval(standin.MaxPause))
	return err
}
