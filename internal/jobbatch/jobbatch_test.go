package jobbatch

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/record"
	"github.com/holdfast-go/holdfast/internal/testutil/fakereplica"
	"github.com/holdfast-go/holdfast/store/memstore"
)

// A scene is the jobs g/a and g/b, of which the first is paused.
type scene struct {
	*testing.T
	network *drivertest.Faulty
	locks   *holdfast.Client
	replica *fakereplica.Replica
}

func inScene(t *testing.T, test func(*scene)) {
	synctest.Test(t, func(t *testing.T) {
		s := &scene{T: t, network: drivertest.NewFaulty(memstore.NewServer().Store())}
		var err error
		s.locks, err = holdfast.New(s.network, nil)
		s.check(err)
		defer s.locks.Close(t.Context())
		s.replica = fakereplica.New(t, s.locks, "g", "host").Load("a", "b")
		s.check(admin.Of(s.locks).Job("g/a").Pause(t.Context()))
		time.Sleep(time.Second)
		test(s)
	})
}

func (s *scene) check(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s *scene) see(name string) Target {
	r, _ := admin.Of(s.locks).Record(s.Context(), name)
	return NewTarget(r)
}

func (s *scene) apply(a Action, targets ...Target) (outcomes []error) {
	for _, err := range a.Apply(s.Context(), s.locks, targets) {
		outcomes = append(outcomes, err)
	}
	return outcomes
}

func TestJobThatChangedAfterItWasListedIsLeftAsItIs(t *testing.T) {
	run := func(s *scene) {
		run, err := s.locks.OnceAt("g/a", s.replica.Schedule.Tick(time.Now()), nil).Start(record.ForDaemon(s.Context())) // It has not seen the pause yet.
		s.check(err)
		s.check(run.Unlock())
	}
	resume := func(s *scene) { s.check(admin.Of(s.locks).Job("g/a").Resume(s.Context(), holdfast.Tick{})) }
	pauseAgain := func(s *scene) {
		resume(s)
		s.check(admin.Of(s.locks).Job("g/a").Pause(s.Context()))
	}
	reset := func(s *scene) { s.check(s.locks.Once("g/a", time.Hour, nil).Reset(s.Context())) }
	for name, c := range map[string]struct {
		action    Action
		meanwhile func(*scene)
		want      error
	}{
		"forget after a run":       {Forget, run, ErrChanged},
		"forget after a new pause": {Forget, pauseAgain, ErrChanged},
		"forget after a rollback":  {Forget, func(s *scene) { s.replica.Load("a", "b") }, ErrChanged},
		"forget twice":             {Forget, reset, nil},
		"resume after a new pause": {Resume, pauseAgain, ErrChanged},
		"resume twice":             {Resume, resume, nil},
		"pause after a reset":      {Pause, reset, ErrGone},
	} {
		t.Run(name, func(t *testing.T) {
			inScene(t, func(s *scene) {
				s.replica.Load("b")
				seen := s.see("g/a")
				c.meanwhile(s)
				before := s.see("g/a")
				if got := s.apply(c.action, seen, s.see("g/b")); len(got) != 2 || !errors.Is(got[0], c.want) || got[1] != nil {
					s.Errorf("outcomes = %v, want %v and then a success", got, c.want)
				}
				if after := s.see("g/a"); after != before {
					s.Errorf("the job went from %+v to %+v", before, after)
				}
			})
		})
	}
}

func TestBatchOutlastsALostReplyButEndsInAnOutage(t *testing.T) {
	inScene(t, func(s *scene) {
		a, b := s.see("g/a"), s.see("g/b")
		s.network.Partition(driver.ErrUnavailable)
		if got := s.apply(Forget, a, b); len(got) != 1 || !errors.Is(got[0], holdfast.ErrUnavailable) {
			s.Errorf("outcomes = %v, want only one outage", got)
		}
		s.network.Heal()
		s.network.Next(drivertest.Put, drivertest.Fault{LoseReply: true})
		s.check(errors.Join(s.apply(Forget, a, b)...))
		if left, err := admin.Of(s.locks).Records(s.Context()); len(left) > 0 || err != nil {
			s.Errorf("Records() = %v, %v; want none", left, err)
		}
	})
}
