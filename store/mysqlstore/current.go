package mysqlstore

import (
	"context"
	"database/sql"
	"strings"
)

// This file keeps reads current, although one address may lead to several copies of the tables.

// forPrimary makes a query end in FOR UPDATE, by which proxies that split reads from writes
// recognize one for the primary. It locks nothing: the clause does not reach into a derived
// table that cannot be merged, so the query needs a LIMIT. The rows may lose their order.
func forPrimary(query string) string {
	if strings.HasSuffix(query, "FOR UPDATE") || strings.HasPrefix(query, "SHOW") {
		return query
	}
	return "SELECT * FROM (" + query + ") q " + unlimited + " FOR UPDATE"
}

// syncWait makes a Galera node apply the writes of the other nodes before each statement.
const syncWait = "SET wsrep_sync_wait = 7"

// lags reports whether a session with these variables can miss what another node has committed.
func (v variables) lags() bool { return v["wsrep_on"] == "ON" && v.number("wsrep_sync_wait")&1 == 0 }

// checkLag finds out whether the connections of an application's pool need syncWait. The
// connector sets it on the others.
func (p *pool) checkLag(ctx context.Context) error {
	if p.owned {
		return nil
	}
	v, err := p.variables(ctx, "node")
	if err == nil {
		p.cluster.Store(v.hasSeveralPrimaries())
	}
	if v.lags() {
		p.syncWaitBefore.Store(new(v["wsrep_sync_wait"]))
	}
	return err
}

// restore changes a setting back to the application's, or else discards the connection.
func restore(ctx context.Context, conn *sql.Conn, statement string) {
	if _, err := conn.ExecContext(ctx, statement); err != nil {
		discard(conn)
	}
}
