package postgresstore

import (
	"fmt"
	"reflect"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
)

// A pgx pool keeps the hooks with which it was made, but its Config method returns those that the
// application has set since, as for the pool of its next tenant. A spare pool may therefore lead
// to another lock table, where it would grant locks that are held.

// A target is where a connection leads.
type target struct {
	server   string // the time at which it started
	database string
	schemas  string // the search path

	route  string // the settings that select a server, after the hooks
	dialer string // see dialerOf
	direct bool   // see connInfo
	closed <-chan struct{}
}

// routeOf includes the user and the options, by which some proxies select a server.
func routeOf(c *pgx.ConnConfig) string {
	parts := []string{c.Host, fmt.Sprint(c.Port), c.Database, c.User, c.RuntimeParams["options"]}
	if c.TLSConfig != nil {
		parts = append(parts, c.TLSConfig.ServerName)
	}
	for _, f := range c.Fallbacks {
		parts = append(parts, f.Host, fmt.Sprint(f.Port))
	}
	return fmt.Sprintf("%q", parts)
}

func sameAddress(a, b *pgx.ConnConfig) bool {
	return a.Host == b.Host && a.Port == b.Port && a.Database == b.Database
}

// dialerOf identifies the code that connects to an address.
func dialerOf(c *pgx.ConnConfig) string { return fmt.Sprintf("%p %p", c.LookupFunc, c.DialFunc) }

// hasHooks reports whether a hook can change the target of a connection, in pool or in one that is
// made from c.
func hasHooks(pool *pgxpool.Pool, c *pgxpool.Config) bool {
	// Only these fields show a hook that the application has removed from its Config.
	for _, name := range []string{"beforeConnect", "afterConnect", "prepareConn", "afterRelease"} {
		if f := reflect.ValueOf(pool).Elem().FieldByName(name); f.Kind() == reflect.Func && !f.IsNil() {
			return true
		}
	}
	atConnect := c.BeforeConnect != nil || c.AfterConnect != nil
	//lint:ignore SA1019 Applications still set BeforeAcquire.
	atUse := c.BeforeAcquire != nil || c.PrepareConn != nil || c.AfterRelease != nil
	return atConnect || atUse
}

// sameDatabase reports whether a spare connection reaches the database of the application's own
// connection, which is nil if none has been seen. Dialer is that of the Config, before the hooks.
func sameDatabase(own, spare *target, dialer string) bool {
	switch {
	case own == nil, own.database != spare.database:
		return false
	case own.server == spare.server:
		return true
	}
	// After a restart or a failover, a full pool may not lend a connection before its locks expire.
	// But it replaces its connections by the same route, unless a hook hides that in a dialer.
	sameRoute := own.route == spare.route && own.dialer == dialer && spare.dialer == dialer
	return sameRoute && own.mayHaveMoved()
}

// mayHaveMoved reports false if the connection is certainly still on its server.
func (t *target) mayHaveMoved() bool {
	select {
	case <-t.closed:
		return true
	default:
		return !t.direct
	}
}
