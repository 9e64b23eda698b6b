package stores

import (
	"fmt"
	"net/url"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/mysqlstore/mysqltest"
)

var mysql = Store{
	Name: "mysql", traits: Polling | Promoted,
	Bounds:         Bounds{DeadWaiter: 6 * time.Second, IdleGoroutines: 5, Slowdown: 5},
	BadCertificate: holdfast.ErrRefused,
	TLSAdvice:      "whether the account requires TLS",
	SecretFiles:    []SecretFile{passwordFile},
	Exempt: map[string]string{
		"B037LostAcquireReply/tcp":       severalRequests,
		"B037LostAcquireReply/retry/tcp": severalRequests,
	},

	share: func(tb testing.TB) string { return mysqltest.Shared(tb).URL(tb) },
	erase: func(tb testing.TB, d Deployment) { mysqltest.Exec(tb, d.URL, dropTables) },
	start: startMySQL, refuse: failMySQLWrites, rotate: rotatePassword(changeMySQLPassword),
	faults: serverFaults(single).with(restarts()).with(faults{
		// The old primary keeps its connections.
		Planned:   sqlFailover(func(tb testing.TB, d Deployment, _ *servertest.Link) { setGlobal(tb, d, "read_only = ON") }),
		Unplanned: sqlFailover(nil),
		Switchover: sqlSwitchover(func(tb testing.TB, d Deployment, r Replication) {
			setGlobal(tb, d, "read_only = ON")
			r.catchUp(tb)
		}),
		MissingPeers: Trial{Finding: "replica"}.on(replicated, func(tb testing.TB, d Deployment) {
			d.initialize(tb, nil)
			setGlobal(tb, d, "rpl_semi_sync_master_timeout = 3600000, GLOBAL rpl_semi_sync_master_enabled = ON")
		}),
	}),
	lacks: because(map[string][]Fault{
		"the servers do not fail over by themselves": {KilledLeader, FrozenLeader},
		"the store's own tests cover replicas":       {StaleServer},
		oneWriter:                                    {RollingRestart},
	}),
}

func startMySQL(tb testing.TB, o Options) Deployment {
	s := mysqltest.Start(tb, mysqltest.Options{Password: o.Password, TLS: o.TLS, Durable: o.Durable, Defaults: o.Defaults, Binlog: o.Replicated})
	d := oneServer(tb, s)
	d.Replicate = func() Replication {
		r := s.StartReplica(tb)
		return sqlReplication(tb, d, r, r.Link)
	}
	return d
}

func setGlobal(tb testing.TB, d Deployment, setting string) {
	d.Servers[0].(*mysqltest.Server).Exec(tb, "SET GLOBAL "+setting)
}

// failMySQLWrites makes the server read-only, as it is during a switchover.
func failMySQLWrites(tb testing.TB, d Deployment) (string, func(bool)) {
	d.initialize(tb, nil)
	return d.URL, func(on bool) { setGlobal(tb, d, fmt.Sprint("read_only = ", on)) }
}

func changeMySQLPassword(tb testing.TB, s *mysqltest.Server, _ *url.URL) {
	s.Exec(tb, "ALTER USER app IDENTIFIED BY '"+newSecret+"'; KILL USER app")
}
