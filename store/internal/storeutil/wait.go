package storeutil

import "context"

// Await starts a watch, and stops it once that has called wake or ctx is done.
func Await(ctx context.Context, watch func(wake func()) (stop func())) {
	if ctx.Err() != nil {
		return
	}
	woken, wake := context.WithCancel(ctx)
	defer wake()
	defer watch(wake)()
	<-woken.Done()
}
