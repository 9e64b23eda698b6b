package stores

import (
	"net/http"
	"net/url"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/etcdstore/etcdtest"
)

var etcd = Store{
	Name: "etcd", traits: Elected,
	Bounds:         Bounds{DeadWaiter: 6 * time.Second, Reconnect: 5 * time.Second, IdleGoroutines: 5, Slowdown: 5},
	BadCertificate: holdfast.ErrUnavailable,
	TLSAdvice:      "tls=true",
	SecretFiles:    []SecretFile{passwordFile},

	share: func(tb testing.TB) string { return etcdtest.Shared(tb).URL(tb) },
	start: startEtcd, erase: deleteKeys, refuse: throttleEtcd, rotate: rotatePassword(changeEtcdPassword),
	faults: serverFaults(single).with(restarts()).with(faults{
		Planned:        replaceLeader(production, moveLeader),
		Unplanned:      replaceLeader(production, killLeader),
		MissingPeers:   Trial{Finding: "a member answers"}.on(replicated, killMajority),
		StaleServer:    isolateFollower,
		KilledLeader:   on(production, killLeader),
		FrozenLeader:   on(production, freezeLeader),
		Switchover:     replaceLeader(production, moveLeader),
		RollingRestart: on(production, restartEnsemble),
	}),
}

func startEtcd(tb testing.TB, o Options) Deployment {
	options := etcdtest.Options{Password: o.Password, TLS: o.TLS, Defaults: o.Defaults}
	switch {
	case !o.Replicated:
		return oneServer(tb, etcdtest.Start(tb, options))
	case o.lenient:
		options.Tick = 500 * time.Millisecond
	}
	e := etcdtest.StartEnsemble(tb, options)
	return deployEnsemble(tb, e, e.Servers)
}

func deleteKeys(tb testing.TB, d Deployment) {
	c := d.Servers[0].(*etcdtest.Server).Client(tb)
	servertest.Check(tb, errorOf(c.Delete(tb.Context(), parse(tb, d).Path, clientv3.WithPrefix())))
}

func throttleEtcd(tb testing.TB, d Deployment) (string, func(bool)) {
	p, protocols := proxyTo("http", d), new(http.Protocols)
	protocols.SetUnencryptedHTTP2(true)
	p.Transport = &http.Transport{Protocols: protocols}
	return throttle(tb, d, p.ServeHTTP, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/grpc")
		w.Header().Set("Grpc-Status", "8")
		w.Header().Set("Grpc-Message", "etcdserver: too many requests")
	})
}

func moveLeader(tb testing.TB, d Deployment) {
	c := d.Ensemble.Leader().(*etcdtest.Server).Client(tb)
	next, err := c.Status(tb.Context(), d.Ensemble.Follower().Addr())
	servertest.Check(tb, err)
	servertest.Check(tb, errorOf(c.MoveLeader(tb.Context(), next.Header.MemberId)))
}

func changeEtcdPassword(tb testing.TB, s *etcdtest.Server, _ *url.URL) {
	servertest.Check(tb, errorOf(s.Client(tb).UserChangePassword(tb.Context(), etcdtest.User, newSecret)))
}
