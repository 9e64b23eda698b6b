package drivertest_test

import "github.com/holdfast-go/holdfast/driver"

// watchDefects are defects of a driver.Watcher whose Wait is correct.
var watchDefects = map[string]defect{
	"Watch never wakes": {"watching/release watching/missed watching/expiry watching/tickets watching/close", func(s *hookedStore) {
		s.watch = func(driver.Request, *driver.Busy, func()) func() { return func() {} }
	}},
	"Watch always wakes": {"watching/idle", func(s *hookedStore) {
		s.watch = func(_ driver.Request, _ *driver.Busy, wake func()) func() {
			wake()
			return func() {}
		}
	}},
	"a second Watch replaces the first": {"watching/stop watching/tickets", func(s *hookedStore) {
		s.watch = func(r driver.Request, b *driver.Busy, wake func()) func() {
			n := s.counter.Add(1)
			return s.fullStore.Watch(r, b, func() {
				if s.counter.Load() == n {
					wake()
				}
			})
		}
	}},
}
