package queue

import (
	"testing"
	"time"
)

// A ticket that has left the queue may have been granted the lock by a message that was lost.
func TestRefreshWakesOwnerUnlessItStillWaits(t *testing.T) {
	for p, want := range map[place]bool{
		{position: 0, holdLeft: time.Second}: true,
		{position: 1, holdLeft: -1}:          true,
		{position: 1, holdLeft: time.Second}: false,
	} {
		r := refresh{ticket: new(ticket)}
		new(Client).refreshed(r, p)
		if r.ticket.called != want {
			t.Errorf("%+v: woken = %v, want %v", p, r.ticket.called, want)
		}
	}
}
