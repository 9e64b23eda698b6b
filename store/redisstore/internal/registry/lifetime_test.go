package registry

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/transport"
)

func TestRecordOutlastsAHoldThatIsNotListedYet(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, n := New(Config{Transport: new(transport.Transport)}), new(transport.Node)
		var expiry time.Time
		for _, step := range []struct {
			after, ttl time.Duration
			writes     bool
		}{
			{0, 80 * time.Second, true},
			{19 * time.Second, 80 * time.Second, false},
			{0, time.Hour, true},
			{time.Second, time.Second, false},
			{time.Minute, time.Second, true},
			{time.Second, time.Hour, false},
			{0, 1000 * time.Hour, true},
			{time.Second, 1000 * time.Hour, false},
		} {
			time.Sleep(step.after)
			c := r.Piggyback(n, "n", step.ttl)
			if c != nil {
				expiry = time.Now().Add(time.Duration(c.Args[2].(int64)) * time.Millisecond)
			}
			left := time.Until(expiry)
			if (c != nil) != step.writes || left < min(step.ttl, maxCoveredTTL) || left > maxCoveredTTL+recordMargin {
				t.Errorf("%+v: written is %t, and the record lasts for %v", step, c != nil, left)
			}
		}
	})
}

func TestRecordFollowsAnExtension(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, n := New(Config{}), new(transport.Node)
		TestHooks{r}.PauseRegistry()
		r.Acquired(driver.Request{Name: "n", Owner: "owner"}, 1, time.Now().Add(time.Minute), false).listed = true
		r.snapshot(n)
		if r.Renewed(driver.Hold{Owner: "owner", TTL: time.Minute}, time.Now(), time.Minute); r.dirty {
			t.Error("an ordinary renewal caused a write")
		}
		if r.Renewed(driver.Hold{Owner: "owner", TTL: time.Hour}, time.Now(), time.Hour); !r.dirty || r.snapshot(n).ttl < time.Hour {
			t.Error("the record does not outlast the extended hold")
		}
	})
}
