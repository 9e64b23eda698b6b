package stores

import (
	"testing"
)

// An Ensemble is a group of servers that elect a leader.
type Ensemble struct {
	Leader, Follower func() Server // wait until there is one
	Isolate          func(Server)  // cuts a server off from its peers, until Heal
	Heal, Wait       func()
}

// An ensembleOf is the ensemble of package zktest, etcdtest or mongotest.
type ensembleOf[S Server] interface {
	URL(testing.TB) string
	Leader() S
	Follower() S
	Isolate(S)
	Heal()
	Wait()
}

func deployEnsemble[S Server](tb testing.TB, e ensembleOf[S], servers []S) Deployment {
	return Deployment{URL: e.URL(tb), Servers: asServers(servers), another: e.URL, Ensemble: &Ensemble{
		Leader:   func() Server { return e.Leader() },
		Follower: func() Server { return e.Follower() },
		Isolate:  func(s Server) { e.Isolate(s.(S)) },
		Heal:     e.Heal, Wait: e.Wait,
	}}
}

func killLeader(_ testing.TB, d Deployment)   { d.Ensemble.Leader().Kill() }
func freezeLeader(_ testing.TB, d Deployment) { d.Ensemble.Leader().Freeze() }

// replaceLeader returns a fault that lasts until the ensemble has a new leader.
func replaceLeader(o Options, depose func(testing.TB, Deployment)) func(testing.TB, Store) Trial {
	return on(o, func(tb testing.TB, d Deployment) {
		depose(tb, d)
		d.Ensemble.Leader()
		d.Ensemble.Wait()
	})
}

func isolateFollower(tb testing.TB, s Store) Trial {
	d := s.StartWith(tb, Options{Replicated: true, lenient: true})
	e := d.Ensemble
	follower := e.Follower()
	return Trial{Deployment: d.At(tb, e.Leader()), Stale: follower, Inject: func() { e.Isolate(follower) }}
}
