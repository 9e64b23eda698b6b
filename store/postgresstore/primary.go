package postgresstore

import (
	"context"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

// An old primary that is started again accepts writes, and may come first in the URL. Its clients would
// take locks that are held on its successor. So a client asks the other hosts before it begins a life.

// askLimit is how long the other hosts have to answer. Silence counts as down.
const askLimit = time.Second

// A primary is a server that accepts writes.
type primary struct {
	server   string // see serverStart
	timeline string // in eight hex digits; "" if the server does not tell
	clean    bool   // it has started without a recovery

	host, addr string // at which it was asked; "" for the pool's own
}

func identify(query func(statement) ([]record, error)) (primary, error) {
	rows, err := query(load("timeline"))
	if sqlState(err) != "" {
		rows, err = query(load("server"))
	}
	if err != nil {
		return primary{}, err
	}
	return primary{server: rows[0][0], timeline: rows[0][1], clean: rows[0].bool(2)}, nil
}

func (b *backend) HasSeveralHosts() bool {
	c := b.latestConfig()
	return c != nil && hasSeveralHosts(c)
}

// choosePrimary returns the server to which the pool has led. If another one has a later timeline, it
// moves the pool there.
func (b *backend) choosePrimary(ctx context.Context) (primary, error) {
	own, err := identify(func(st statement) ([]record, error) { return b.query(ctx, st) })
	if err != nil || !b.HasSeveralHosts() {
		return own, err
	}
	all := append([]primary{own}, askHosts(ctx, b.latestConfig())...)
	latest := slices.MaxFunc(all, func(a, b primary) int { return strings.Compare(a.timeline, b.timeline) })
	for _, p := range all {
		if p.server != latest.server && (p.timeline == latest.timeline || p.timeline == "") {
			other := all[slices.IndexFunc(all, func(p primary) bool { return p.server != own.server })]
			return own, refused("two servers accept writes, one of them at %s, and their timelines do not tell which is the primary; "+
				"stop the other, or remove it from the URL", other.host)
		}
	}
	if latest.server != own.server && !b.moveTo(latest.addr) {
		return own, refused("the application's pool leads to an old primary, whose successor is at %s; stop the old one", latest.host)
	}
	return own, nil
}

type askingKey struct{}

// askHosts returns the servers at the hosts of c that accept writes.
func askHosts(ctx context.Context, c *pgx.ConnConfig) (found []primary) {
	limit := askLimit
	if deadline, ok := ctx.Deadline(); ok { // The request may have waited for a silent host already.
		limit = min(limit, time.Until(deadline)/2)
	}
	ctx, cancel := context.WithTimeout(context.WithValue(ctx, askingKey{}, true), limit)
	defer cancel()
	byHost := make(map[string][]*pgconn.FallbackConfig)
	for _, a := range connectAttempts(c) {
		host := net.JoinHostPort(a.Host, strconv.Itoa(int(a.Port)))
		byHost[host] = append(byHost[host], a)
	}
	var wg sync.WaitGroup
	var mu sync.Mutex
	for host, attempts := range byHost {
		wg.Go(func() {
			one := c.Config.Copy()
			one.Host, one.Port, one.TLSConfig, one.Fallbacks = attempts[0].Host, attempts[0].Port, attempts[0].TLSConfig, attempts[1:]
			one.ValidateConnect = pgconn.ValidateConnectTargetSessionAttrsReadWrite
			conn, err := pgconn.ConnectConfig(ctx, one)
			if err != nil {
				return
			}
			defer conn.Close(ctx)
			p, err := identify(func(st statement) ([]record, error) { return (&connInfo{conn: conn}).query(ctx, st, nil) })
			mu.Lock()
			defer mu.Unlock()
			if p.host, p.addr = host, conn.Conn().RemoteAddr().String(); err == nil {
				found = append(found, p)
			}
		})
	}
	wg.Wait()
	return found
}
