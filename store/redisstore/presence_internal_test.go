package redisstore

import (
	"testing"
	"testing/synctest"
	"time"
)

// A hold that ends within a moment causes no background request.
func TestShortHoldsAreNotListed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, r := new(Store), wish()
		p := &s.presence
		p.init(s)
		PausePresence(s)
		p.hold(r, 1, time.Now().Add(r.TTL))
		time.Sleep(moment - 1)
		if p.take(new(node)) != nil || p.pushes != nil {
			t.Error("a short hold caused a request")
		}
		p.drop(r.Owner, 0)
		if p.take(new(node)) != nil {
			t.Error("the release of a short hold caused a request")
		}
	})
}
