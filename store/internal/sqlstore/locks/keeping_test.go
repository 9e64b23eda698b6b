package locks

import (
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
)

func TestQueueKeepsMovingNearTheConnectionLimit(t *testing.T) {
	const others = 81 // That leaves too few for the first waiters of 30 clients to keep up.
	for clients, least := range map[int]float64{2: 25, 4: 25, 30: 3} {
		withFleet(t, holdfast.MutexOptions{Fair: true}, func(t *testing.T, f *fleet) {
			f.limit, f.turn = 100, func(int64) time.Duration { return 20 * time.Millisecond }
			f.connections.Add(others)
			f.gather(clients)
			time.Sleep(8 * time.Second)
			grants, _ := f.measure(3 * time.Second)
			left := f.connectionsLeft()
			t.Logf("%d clients make %.0f grants a second, and leave %.1f connections", clients, grants, left)
			if grants < least || left < 6 {
				t.Fail()
			}

			f.connections.Add(8)
			time.Sleep(5 * time.Second)
			if left := f.connectionsLeft(); left < 4 {
				t.Errorf("%d clients leave %.1f of the last 11 connections", clients, left)
			}
		})
	}
}

// connectionsLeft returns the mean over a second.
func (f *fleet) connectionsLeft() (mean float64) {
	for range 100 {
		time.Sleep(10 * time.Millisecond)
		mean += float64(int64(f.limit)-f.connections.Load()) / 100
	}
	return mean
}
