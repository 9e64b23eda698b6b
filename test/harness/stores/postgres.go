package stores

import (
	"fmt"
	"net/url"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/postgresstore/pgtest"
)

var postgres = Store{
	Name: "postgres", traits: Polling | Promoted,
	Bounds:         Bounds{DeadWaiter: 6 * time.Second, IdleGoroutines: 5, Slowdown: 5},
	BadCertificate: holdfast.ErrRefused,
	TLSAdvice:      "sslmode and the server's pg_hba.conf",
	SecretFiles: []SecretFile{
		passwordFile,
		{Name: "passfile", param: "passfile=FILE", content: "*:*:*:USER:SECRET"},
		{Name: "service", param: "service=s&servicefile=FILE", content: "[s]\npassword=SECRET"},
	},
	Exempt: map[string]string{
		"B177ForeignOwner":     textOwners,
		"SilenceNamesTheLimit": "the limit is connect_timeout, which the store's own tests cover",
	},

	share: func(tb testing.TB) string { return pgtest.Shared(tb).DatabaseURL(tb) },
	erase: func(tb testing.TB, d Deployment) { pgtest.Exec(tb, d.URL, dropTables) },
	start: startPostgres, refuse: failPostgresWrites, rotate: rotatePassword(changePostgresPassword),
	faults: serverFaults(single).with(restarts()).with(faults{
		Planned:    sqlFailover(func(_ testing.TB, _ Deployment, address *servertest.Link) { address.Refuse(); address.Reset() }),
		Unplanned:  sqlFailover(nil),
		Switchover: sqlSwitchover(func(_ testing.TB, d Deployment, _ Replication) { d.Servers[0].Stop() }), // It sends all its commits first.
		MissingPeers: Trial{Finding: "replica"}.on(Options{fsync: true}, func(tb testing.TB, d Deployment) {
			d.initialize(tb, nil)
			s := d.Servers[0].(*pgtest.Server)
			s.Exec(tb, "ALTER SYSTEM SET synchronous_standby_names = 'gone'")
			s.Exec(tb, "SELECT pg_reload_conf()")
		}),
	}),
	lacks: because(map[string][]Fault{
		"the servers do not fail over by themselves": {KilledLeader, FrozenLeader},
		"the store's own tests cover replicas":       {StaleServer},
		oneWriter:                                    {RollingRestart},
	}),
}

const dropTables = "DROP TABLE holdfast_locks, holdfast_locks_meta, holdfast_locks_queue, holdfast_locks_shared, holdfast_locks_values"

func startPostgres(tb testing.TB, o Options) Deployment {
	s := pgtest.Start(tb, pgtest.Options{Password: o.Password, TLS: o.TLS, Durable: o.fsync, Defaults: o.Defaults})
	d := oneServer(tb, s)
	d.another = s.DatabaseURL
	d.Replicate = func() Replication {
		r := s.StartReplica(tb)
		return sqlReplication(tb, d, r, r.Link)
	}
	return d
}

// failPostgresWrites causes lock_not_available.
func failPostgresWrites(tb testing.TB, d Deployment) (string, func(bool)) {
	d.initialize(tb, nil)
	pgtest.Exec(tb, d.URL, `CREATE TABLE refusal AS SELECT false AS active;
		CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
			IF (SELECT active FROM refusal) THEN RAISE lock_not_available; END IF; RETURN NULL; END $$;
		CREATE TRIGGER refuse BEFORE INSERT OR UPDATE ON holdfast_locks EXECUTE FUNCTION refuse();
		CREATE TRIGGER refuse BEFORE INSERT OR UPDATE ON holdfast_locks_values EXECUTE FUNCTION refuse()`)
	return d.URL, func(on bool) { pgtest.Exec(tb, d.URL, fmt.Sprint("UPDATE refusal SET active = ", on)) }
}

func changePostgresPassword(tb testing.TB, s *pgtest.Server, u *url.URL) {
	s.Exec(tb, "ALTER ROLE "+u.User.Username()+" PASSWORD '"+newSecret+"'")
	s.Exec(tb, "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = '"+u.User.Username()+"'")
}
