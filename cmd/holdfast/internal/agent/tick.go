package agent

import (
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/schedule"
)

// checkTick finds the mistakes in a tick that the caller has named.
func (s spec) checkTick() *problem {
	if s.Tick == "" && s.Next == "" && !s.LocalZone {
		return nil
	}
	if s.Schedule == "" {
		return invalid("tick, next and local_zone need a schedule")
	}
	if _, err := s.namedTick(); err != nil {
		return invalid("tick and next must both be times such as 2030-01-31T03:00:00Z")
	}
	return nil
}

// tickAt returns the tick that the caller has named, or else that of its schedule at the given time.
func (s spec) tickAt(start time.Time) (holdfast.Tick, error) {
	if s.Tick != "" {
		return s.namedTick()
	}
	ticks, err := schedule.Parse(s.Schedule)
	if err != nil {
		return holdfast.Tick{}, err
	}
	return ticks.Tick(start), nil
}

func (s spec) namedTick() (holdfast.Tick, error) {
	at, err := time.Parse(time.RFC3339, s.Tick)
	if err != nil {
		return holdfast.Tick{}, err
	}
	next, err := time.Parse(time.RFC3339, s.Next)
	return holdfast.Tick{Time: at, Next: next, Schedule: s.Schedule, LocalZone: s.LocalZone}, err
}
