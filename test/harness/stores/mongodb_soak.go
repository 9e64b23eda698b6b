//go:build soak

package stores

import (
	"net/url"
	"testing"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/mongostore/mongotest"
)

func init() { all, topologies = append(all, mongodb), append(topologies, replicaSet) }

var mongodb = Store{
	Name: "mongodb", traits: Conditional,
	Bounds:         Bounds{DeadWaiter: 3 * time.Second, DeadFairWaiter: 32 * time.Second, Listed: 30 * time.Second, LateExpiry: time.Second, IdleGoroutines: 5, Slowdown: 10},
	Exempt:         conditionalExempt,
	BadCertificate: holdfast.ErrUnavailable,
	TLSAdvice:      "tls=true",
	SecretFiles:    []SecretFile{passwordFile},

	share: func(tb testing.TB) string { return mongotest.Shared(tb).URL(tb) },
	start: startMongoDB, erase: dropDatabase, refuse: failMongoCommands, rotate: rotatePassword(replaceMongoUser),
	faults: serverFaults(single).with(restarts()),
	lacks: because(map[string][]Fault{
		"it needs a replica set": {Planned, Unplanned, MissingPeers, StaleServer, KilledLeader, FrozenLeader, Switchover, RollingRestart},
	}),
}

var replicaSet = Store{
	Name: "mongodb-set", base: "mongodb", traits: Conditional | Elected | Discovered,
	Bounds: mongodb.Bounds,

	start: startReplicaSet,
	faults: faults{
		Planned:   replaceLeader(replicated, stepDown),
		Unplanned: replaceLeader(replicated, killLeader),
		MissingPeers: Trial{Finding: "a majority of the members with data", Symptom: "the primary answers"}.
			on(Options{arbiter: true}, func(_ testing.TB, d Deployment) { d.Ensemble.Follower().Kill() }),
		KilledLeader:   on(production, killLeader),
		FrozenLeader:   Trial{TooSlow: true}.on(production, freezeLeader),
		Switchover:     replaceLeader(production, stepDown),
		RollingRestart: on(production, restartEnsemble),
	},
	lacks: because(map[string][]Fault{
		"the clients find the primary themselves": {Network, StaleServer},
		"it is tested on one server":              {Erasure, Throttling, Stall, LongStall, Cut, Refusal, Restart, EmptyRestart, Rotation, CleanRestart, Downtime},
	}),
}

func startMongoDB(tb testing.TB, o Options) Deployment {
	options := mongotest.Options{Password: o.Password, TLS: o.TLS, Defaults: o.Defaults}
	if !o.Defaults {
		options.Args = []string{"--setParameter=enableTestCommands=true"} // for failMongoCommands
	}
	return oneServer(tb, mongotest.Start(tb, options))
}

func startReplicaSet(tb testing.TB, o Options) Deployment {
	e := mongotest.StartEnsemble(tb, mongotest.Options{Arbiter: o.arbiter, Defaults: o.Defaults})
	return deployEnsemble(tb, e, e.Servers)
}

func stepDown(_ testing.TB, d Deployment) {
	d.Ensemble.Leader().(*mongotest.Server).Admin("replSetStepDown", 60, nil)
}

func dropDatabase(tb testing.TB, d Deployment) {
	servertest.Check(tb, d.Servers[0].(*mongotest.Server).Client(tb).Database(parse(tb, d).Path[1:]).Drop(tb.Context()))
}

// failMongoCommands causes NotWritablePrimary, as during an election.
func failMongoCommands(_ testing.TB, d Deployment) (string, func(bool)) {
	return d.URL, func(on bool) {
		d.Servers[0].(*mongotest.Server).Admin("configureFailPoint", "failCommand", bson.M{
			"mode": map[bool]string{true: "alwaysOn", false: "off"}[on],
			"data": bson.M{"failCommands": bson.A{"findAndModify", "aggregate", "insert", "update"}, "errorCode": 10107},
		})
	}
}

func replaceMongoUser(_ testing.TB, s *mongotest.Server, _ *url.URL) {
	s.Admin("dropUser", mongotest.User, nil)
	s.Admin("createUser", mongotest.User, bson.M{"pwd": newSecret, "roles": bson.A{"readWriteAnyDatabase"}})
}
