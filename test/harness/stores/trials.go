package stores

import (
	"maps"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

const (
	shortOutage = 2500 * time.Millisecond // longer than a Wait, but shorter than a request's timeout
	longOutage  = 7 * time.Second         // requests time out, and retries reach their longest delay
)

// A Trial is an empty store that is ready for one fault.
type Trial struct {
	Deployment
	Inject func() // causes the fault; after one of Outages, it returns when the store is healthy

	Loses   bool   // the fault loses data
	TooSlow bool   // the servers replace their leader too late for the default TTL
	Stale   Server // the one that StaleServer leaves behind

	// With MissingPeers, these are parts of the doctor's report and, if set, of a listing's error.
	Finding, Symptom string
}

// faults has a function for each fault, which starts the servers.
type faults map[Fault]func(testing.TB, Store) Trial

func (f faults) with(more faults) faults {
	f = maps.Clone(f)
	maps.Copy(f, more)
	return f
}

// Prepare starts servers for a fault. It skips the test if the store cannot have that.
func (s Store) Prepare(tb testing.TB, f Fault) Trial {
	tb.Helper()
	s.Need(tb, f)
	return s.faults[f](tb, s)
}

// on returns a fault that needs no preparation but its options.
func on(o Options, inject func(testing.TB, Deployment)) func(testing.TB, Store) Trial {
	return Trial{}.on(o, inject)
}

// on is like the function on, and gives the trial the properties of t.
func (t Trial) on(o Options, inject func(testing.TB, Deployment)) func(testing.TB, Store) Trial {
	return func(tb testing.TB, s Store) Trial {
		t, d := t, s.StartWith(tb, o)
		t.Deployment, t.Inject = d, func() { inject(tb, d) }
		return t
	}
}

var (
	single     = Options{}
	replicated = Options{Replicated: true}
	production = Options{Replicated: true, Defaults: true}
)

func stalls(o Options) faults {
	return faults{
		Stall:     on(o, func(tb testing.TB, d Deployment) { d.Pause(tb, shortOutage) }),
		LongStall: on(o, func(tb testing.TB, d Deployment) { d.Pause(tb, longOutage) }),
	}
}

// serverFaults returns the faults that are alike for all servers.
func serverFaults(o Options) faults {
	return stalls(o).with(faults{
		Restart:      on(o, func(_ testing.TB, d Deployment) { crash(d.Servers, longOutage) }),
		EmptyRestart: restartEmpty,
		Cut: func(tb testing.TB, s Store) Trial {
			d := s.StartWith(tb, o)
			link := servertest.NewLink(tb, d.Servers[0].Addr())
			return Trial{Deployment: d.Via(link.Addr()), Inject: func() { repeat(link.Reset) }}
		},
		Refusal: func(tb testing.TB, s Store) Trial {
			d := s.StartWith(tb, o)
			url, set := s.refuse(tb, d)
			d.URL = url
			return Trial{Deployment: d, Inject: func() { set(true); time.Sleep(shortOutage); set(false) }}
		},
	})
}

func restartEmpty(tb testing.TB, s Store) Trial {
	d := s.Start(tb)
	link := servertest.NewLink(tb, d.Servers[0].Addr())
	return Trial{Deployment: d.Via(link.Addr()), Loses: true, Inject: func() {
		link.Refuse()
		defer link.Accept()
		if s, ok := d.Servers[0].(interface{ Wipe() }); ok {
			s.Wipe()
		} else {
			defer d.Erase(tb) // The accounts must survive.
		}
		crash(d.Servers, time.Second)
	}}
}

// repeat gives a brief fault several chances to meet a request.
func repeat(fault func()) {
	for range 5 {
		time.Sleep(100 * time.Millisecond)
		fault()
	}
}

// crash kills the servers, and restarts them after the given time.
func crash(servers []Server, length time.Duration) {
	for _, s := range servers {
		s.Kill()
	}
	time.Sleep(length)
	for _, s := range servers {
		s.Restart()
	}
}

func killMajority(_ testing.TB, d Deployment) {
	d.Servers[0].Kill()
	d.Servers[1].Kill()
}
