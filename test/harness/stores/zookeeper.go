package stores

import (
	"net/url"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/internal/testutil/zktest"
)

var zookeeper = Store{
	Name: "zookeeper", traits: Elected,
	Bounds:         Bounds{Session: 32 * time.Second, IdleGoroutines: 5, Slowdown: 5},
	BadCertificate: holdfast.ErrUnavailable,
	TLSAdvice:      "tls=true",
	SecretFiles:    []SecretFile{passwordFile},
	Exempt: map[string]string{
		"B037LostAcquireReply/tcp":       severalRequests,
		"B037LostAcquireReply/retry/tcp": severalRequests,
		"B063RenewalRestoresFullTTL":     "a hold lasts as long as its session, and has no TTL",
		"B177ForeignOwner":               textOwners,
		"FailedWaiters":                  "a failed waiter keeps its place until its session ends",
	},

	share:   func(tb testing.TB) string { return zktest.Shared(tb).URL(tb) },
	framing: zktest.Framing,
	start:   startZooKeeper, erase: deleteNodes, rotate: rotatePassword(changeACLs),
	faults: serverFaults(single).with(restarts()).with(faults{
		Unplanned:      replaceLeader(replicated, killLeader),
		MissingPeers:   Trial{Finding: "quorum"}.on(replicated, killMajority),
		StaleServer:    isolateFollower,
		KilledLeader:   on(production, killLeader),
		FrozenLeader:   on(production, freezeLeader),
		RollingRestart: on(production, restartEnsemble),
	}),
	lacks: because(map[string][]Fault{
		"the store never asks for a retry":       {Throttling, Refusal},
		"the leader has no command to step down": {Planned, Switchover},
	}),
}

func startZooKeeper(tb testing.TB, o Options) (d Deployment) {
	options := zktest.Options{Password: o.Password, TLS: o.TLS, Defaults: o.Defaults}
	if o.lenient {
		options.Settings = []string{"syncLimit=100"}
	}
	if o.Replicated {
		e := zktest.StartEnsemble(tb, options)
		d = deployEnsemble(tb, e, e.Servers)
	} else {
		d = oneServer(tb, zktest.Start(tb, options))
	}
	if o.Session > 0 {
		d = d.WithParam("session_timeout=" + o.Session.String())
	}
	d.Delete = func(tb testing.TB, key string) { deleteTree(tb, d, key) }
	return d
}

// subtree returns the paths of a node and of all below it, the children first.
func subtree(tb testing.TB, c *zk.Conn, path string) (paths []string) {
	children, _, err := c.Children(path)
	servertest.Check(tb, err)
	for _, child := range children {
		paths = append(paths, subtree(tb, c, path+"/"+child)...)
	}
	return append(paths, path)
}

func deleteNodes(tb testing.TB, d Deployment) { deleteTree(tb, d, parse(tb, d).Path) }

// deleteTree uses one transaction, as the command deleteall does.
func deleteTree(tb testing.TB, d Deployment, root string) {
	c := d.Servers[0].(*zktest.Server).Client(tb)
	defer c.Close()
	var ops []any
	for _, path := range subtree(tb, c, root) {
		ops = append(ops, &zk.DeleteRequest{Path: path, Version: -1})
	}
	servertest.Check(tb, errorOf(c.Multi(ops...)))
}

func changeACLs(tb testing.TB, s *zktest.Server, u *url.URL) {
	c := s.Client(tb)
	for _, path := range subtree(tb, c, u.Path) {
		servertest.Check(tb, errorOf(c.SetACL(path, zk.DigestACL(zk.PermAll, zktest.User, newSecret), -1)))
	}
}
