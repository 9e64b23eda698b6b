package task

import "context"

// Start calls f in a new goroutine. The stop function cancels f's context and waits for f to return.
func Start(ctx context.Context, f func(context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	done := Spawn(func() { f(ctx) })
	return func() {
		cancel()
		<-done
	}
}

// Spawn calls f in a new goroutine, and returns a channel that is closed when f has returned.
func Spawn(f func()) <-chan struct{} {
	done := make(chan struct{})
	go func() {
		defer close(done)
		f()
	}()
	return done
}

// Abandon returns the result of open, which takes no context, unless ctx ends first. What open
// returns after that is passed to discard, or a connection that arrives late would stay open.
func Abandon[T any](ctx context.Context, open func() (T, error), discard func(T)) (zero T, _ error) {
	var opened T
	result := make(chan error)
	go func() {
		var err error
		opened, err = open()
		select {
		case result <- err:
		case <-ctx.Done():
			if err == nil {
				discard(opened)
			}
		}
	}()
	select {
	case err := <-result:
		return opened, err
	case <-ctx.Done():
		return zero, ctx.Err()
	}
}
