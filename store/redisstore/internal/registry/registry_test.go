package registry

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/transport"
)

// A hold that ends within flushInterval causes no background request.
func TestShortHoldsAreNotListed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := New(Config{})
		TestHooks{r}.PauseRegistry()
		req := driver.Request{Name: "n", Kind: driver.Mutex, Owner: "owner", TTL: time.Minute}
		r.Acquired(req, 1, time.Now().Add(req.TTL))
		time.Sleep(flushInterval - 1)
		if r.update(new(transport.Node)) != nil || r.revocations != nil {
			t.Error("a short hold caused a request")
		}
		r.Released(req.Owner, 0)
		if r.update(new(transport.Node)) != nil {
			t.Error("the release of a short hold caused a request")
		}
	})
}
