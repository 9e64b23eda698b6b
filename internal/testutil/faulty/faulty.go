// Package faulty adds to [drivertest.Faulty] the optional interfaces that it hides. The engine
// chooses by these how it renews, waits and passes a hold on.
package faulty

import (
	"context"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
)

// Interfaces selects the optional interfaces of a store.
type Interfaces struct {
	PatientRenewals int // replaces the store's own
	Watcher         bool
	Refiller        bool // the wrapped store must be one, or else a memory store

	Pacer driver.Pacer // if it is not nil, the store is neither a Watcher nor a Refiller
}

// Wrap is like [With], with the interfaces that s has.
func Wrap(s driver.Store) (driver.Store, *drivertest.Faulty) {
	has := Interfaces{PatientRenewals: s.PatientRenewals()}
	_, has.Watcher = s.(driver.Watcher)
	_, has.Refiller = s.(driver.Refiller)
	has.Pacer, _ = s.(driver.Pacer)
	return With(s, has)
}

// With returns a store for a client, and the network between it and s. The network treats a watch
// as a call of Wait, and a refill as one of Try.
func With(s driver.Store, has Interfaces) (driver.Store, *drivertest.Faulty) {
	if has.Refiller {
		s = newRefillServer(s)
	}
	net := drivertest.NewFaulty(s)
	o, w, r := overlapper{net, has.PatientRenewals}, watcher{net}, refiller{net}
	switch {
	case has.Pacer != nil:
		return struct {
			overlapper
			driver.Pacer
		}{o, has.Pacer}, net
	case has.Watcher && has.Refiller:
		return struct {
			overlapper
			watcher
			refiller
		}{o, w, r}, net
	case has.Watcher:
		return struct {
			overlapper
			watcher
		}{o, w}, net
	case has.Refiller:
		return struct {
			overlapper
			refiller
		}{o, r}, net
	}
	return o, net
}

type overlapper struct {
	*drivertest.Faulty
	patient int
}

func (o overlapper) PatientRenewals() int { return o.patient }

// A watcher, unlike a real one, needs a goroutine for each watch.
type watcher struct{ net *drivertest.Faulty }

func (w watcher) Watch(r driver.Request, b *driver.Busy, wake func()) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		_ = w.net.Wait(ctx, r, b) // Any result is a reason to wake.
		wake()
	}()
	return func() {
		cancel()
		<-done
	}
}
