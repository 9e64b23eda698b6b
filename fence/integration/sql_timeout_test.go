package integration_test

import (
	"database/sql"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/fence"
)

func TestPostgresLimitsTheWaitOfTheFenceAlone(t *testing.T) {
	ctx, d := t.Context(), openPostgres(t, postgresURL(t))
	g := d.guard(t, nil)
	must(d.Exec(`CREATE TABLE seen (timeout text);
		CREATE FUNCTION see() RETURNS trigger LANGUAGE plpgsql AS
			'BEGIN INSERT INTO seen VALUES (current_setting(''lock_timeout'')); RETURN NEW; END';
		CREATE TRIGGER see BEFORE INSERT ON holdfast_fence FOR EACH ROW EXECUTE FUNCTION see()`))
	for own, during := range map[string]string{"0": "50001ms", "7s": "7s", "50s": "50s", "1h": "1h"} {
		tx := must(d.Begin())
		must(tx.Exec("SET LOCAL lock_timeout = '" + own + "'"))
		for range 2 { // An insertion, and then updates.
			want(t, g.Check(ctx, tx, token(1)), nil)
			want(t, g.RCheck(ctx, tx, fence.Token("b", 1)), nil)
		}
		var seen, after string
		want(t, tx.QueryRow("SELECT string_agg(DISTINCT timeout, ' '), current_setting('lock_timeout') FROM seen").Scan(&seen, &after), nil)
		equal(t, "the fence's timeout", seen, during)
		equal(t, "the program's timeout", after, own)
		want(t, tx.Rollback(), nil)
	}
}

func TestPostgresWaitBehindAnOpenTransactionEndsWithTheRemedy(t *testing.T) {
	ctx, d := t.Context(), openPostgres(t, postgresURL(t))
	g := d.guard(t, nil)
	want(t, g.Do(ctx, token(1), func(*sql.Tx) error {
		tx := must(d.Begin())
		must(tx.Exec("SET lock_timeout = 1"))
		wantBlocked(t, g.Check(ctx, tx, token(2)))
		return nil
	}), nil)
}

func wantBlocked(t *testing.T, err error) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), "limit idle transactions") {
		t.Errorf("got %v, want the remedy for a paused holder", err)
	}
}
