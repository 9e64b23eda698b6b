package api

import (
	"cmp"
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
)

type requestID struct{}

// unprintable is a value whose String method must not be called.
type unprintable struct{}

func (unprintable) String() string { panic("a context's value was printed") }

// frameworkContext is a context of another library.
type frameworkContext struct{ context.Context }

// mergedContext has the values of two contexts, and embeds the one without the lease.
type mergedContext struct {
	context.Context
	other context.Context
}

func (c mergedContext) Done() <-chan struct{} { return c.other.Done() }
func (c mergedContext) Value(key any) any     { return cmp.Or(c.Context.Value(key), c.other.Value(key)) }

// namedContext hides its parent, except in its name.
type namedContext struct{ parent context.Context }

func (c namedContext) Deadline() (time.Time, bool) { return c.parent.Deadline() }
func (c namedContext) Done() <-chan struct{}       { return c.parent.Done() }
func (c namedContext) Err() error                  { return c.parent.Err() }
func (c namedContext) Value(key any) any           { return c.parent.Value(key) }
func (c namedContext) String() string              { return fmt.Sprint(c.parent, ".Named") }

var reentrantOptions = &holdfast.MutexOptions{Reentrant: true}

func TestBackgroundWorkWithoutLeasesWaitsForItsStarter(t *testing.T) {
	type lockFunc func(context.Context, func(context.Context)) error
	plain := func(do func(context.Context, func(context.Context, *holdfast.Lease) error) error) lockFunc {
		return func(ctx context.Context, f func(context.Context)) error {
			return do(ctx, func(ctx context.Context, _ *holdfast.Lease) error { f(ctx); return nil })
		}
	}
	for name, lockOf := range map[string]func(*client) lockFunc{
		"mutex":     func(c *client) lockFunc { return plain(c.Mutex("k", nil).Do) },
		"reentrant": func(c *client) lockFunc { return plain(c.Mutex("k", reentrantOptions).Do) },
		"writer":    func(c *client) lockFunc { return plain(c.RWMutex("k", nil).Do) },
		"permit": func(c *client) lockFunc {
			return plain(func(ctx context.Context, f func(context.Context, *holdfast.Lease) error) error {
				return c.Semaphore("k", 1, nil).Do(ctx, 1, f)
			})
		},
		"multi": func(c *client) lockFunc {
			return func(ctx context.Context, f func(context.Context)) error {
				m := c.Multi([]string{"j", "k"}, &holdfast.MultiOptions{Reentrant: true})
				return m.Do(ctx, func(ctx context.Context, _ *holdfast.MultiLease) error { f(ctx); return nil })
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(e *env) {
				c := e.open(&holdfast.Options{Deadlocks: holdfast.BreakDeadlocks})
				do, n, done := lockOf(c), 0, make(chan error)
				e.noErr(do(context.WithValue(e.Context(), requestID{}, 7), func(ctx context.Context) {
					read, background := n, holdfast.WithoutLeases(ctx)
					if _, ok := holdfast.FromContext(background, "k"); ok || background.Value(requestID{}) != 7 {
						e.Error("the context has the lease, or lacks the other values")
					}
					go func() { done <- do(background, func(context.Context) { n++ }) }()
					time.Sleep(time.Minute) // long enough for the report of a deadlock
					n = read + 1
				}))
				e.noErr(<-done)
				if reports := c.events.of(holdfast.Deadlocked); n != 2 || len(reports) > 0 {
					e.Errorf("two increments added %d, with the reports %+v", n, reports)
				}
			})
		})
	}
}

func TestSharingALockThroughWithoutCancelIsRefused(t *testing.T) {
	wrapped := func(e *env, ctx context.Context) context.Context {
		ctx, cancel := context.WithTimeout(context.WithValue(ctx, requestID{}, unprintable{}), time.Minute)
		e.Cleanup(cancel)
		return frameworkContext{ctx}
	}
	other := func(e *env, c *client, ctx context.Context) *holdfast.Lease {
		l, err := c.Mutex("other", nil).Lock(ctx)
		e.noErr(err)
		e.Cleanup(func() { l.Unlock() })
		return l
	}
	type derivation func(e *env, c *client, ctx context.Context, l *holdfast.Lease) context.Context
	check := func(name string, refused bool, derive derivation) {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(e *env) {
				c := e.open(nil)
				m := c.Mutex("k", reentrantOptions)
				err := m.Do(context.WithoutCancel(e.Context()), func(ctx context.Context, l *holdfast.Lease) error {
					return m.Do(derive(e, c, ctx, l), noop)
				})
				if !refused {
					e.noErr(err)
					return
				}
				e.wantErr(err, holdfast.ErrDeadlock)
				e.wantMessage(err, "holdfast.WithoutLeases")
				e.wantMessage(err, "Lease.Context")
			})
		})
	}
	check("directly", true, func(_ *env, _ *client, ctx context.Context, _ *holdfast.Lease) context.Context {
		return context.WithoutCancel(ctx)
	})
	check("below other contexts", true, func(e *env, _ *client, ctx context.Context, _ *holdfast.Lease) context.Context {
		return wrapped(e, context.WithoutCancel(ctx))
	})
	check("below another lock", true, func(e *env, c *client, ctx context.Context, _ *holdfast.Lease) context.Context {
		ctx = context.WithoutCancel(ctx)
		return other(e, c, ctx).Bind(ctx)
	})
	check("above another lease's context", true, func(e *env, c *client, ctx context.Context, _ *holdfast.Lease) context.Context {
		return other(e, c, context.WithoutCancel(ctx)).Context()
	})
	check("above a Multi's context", true, func(e *env, c *client, ctx context.Context, _ *holdfast.Lease) context.Context {
		l, err := c.Multi([]string{"a", "b"}, nil).Lock(context.WithoutCancel(ctx))
		e.noErr(err)
		e.Cleanup(func() { l.Unlock() })
		return l.Context()
	})
	check("not in a nested call", false, func(e *env, _ *client, ctx context.Context, _ *holdfast.Lease) context.Context {
		return wrapped(e, ctx)
	})
	check("not in a merged context", false, func(_ *env, _ *client, ctx context.Context, _ *holdfast.Lease) context.Context {
		return mergedContext{context.Background(), ctx}
	})
	check("not with the lease's context", false, func(_ *env, _ *client, _ context.Context, l *holdfast.Lease) context.Context {
		return l.Context()
	})
	check("not after Bind", false, func(_ *env, _ *client, ctx context.Context, l *holdfast.Lease) context.Context {
		return l.Bind(context.WithoutCancel(ctx))
	})
	check("not with an inner lease's context", false, func(e *env, c *client, ctx context.Context, _ *holdfast.Lease) context.Context {
		return other(e, c, ctx).Context()
	})
	check("not with an inner Multi's context", false, func(e *env, c *client, ctx context.Context, _ *holdfast.Lease) context.Context {
		l, err := c.Multi([]string{"a", "b"}, nil).Lock(ctx)
		e.noErr(err)
		e.Cleanup(func() { l.Unlock() })
		return l.Context()
	})
}

func TestPermitsTellBackgroundWorkThroughOtherLibrariesContexts(t *testing.T) {
	inBubble(t, func(e *env) {
		s := e.open(nil).Semaphore("k", 1, &holdfast.SemaphoreOptions{Wait: time.Second})
		e.noErr(s.Do(e.Context(), 1, func(ctx context.Context, _ *holdfast.Lease) error {
			e.wantErr(s.Do(mergedContext{context.Background(), ctx}, 1, noop), holdfast.ErrDeadlock)
			background, cancel := context.WithCancel(context.WithoutCancel(ctx))
			defer cancel()
			e.wantErr(s.Do(namedContext{background}, 1, noop), context.DeadlineExceeded)
			return nil
		}))
	})
}

func TestBackgroundReaderIsRefusedOnlyBesideAWriter(t *testing.T) {
	inBubble(t, func(e *env) {
		m := e.open(nil).RWMutex("k", nil)
		read := func(ctx context.Context, _ *holdfast.Lease) error { return m.RDo(context.WithoutCancel(ctx), noop) }
		e.noErr(m.RDo(e.Context(), read))
		e.wantErr(m.Do(e.Context(), read), holdfast.ErrDeadlock)
		e.wantErr(m.Do(e.Context(), func(ctx context.Context, _ *holdfast.Lease) error { return m.RDo(ctx, read) }), holdfast.ErrDeadlock)
	})
}

func TestBackgroundMultiIsRefusedBeforeItTakesAnyName(t *testing.T) {
	inBubble(t, func(e *env) {
		c := e.open(nil)
		e.noErr(c.Do(e.Context(), "k", func(ctx context.Context, _ *holdfast.Lease) error {
			_, err := c.Multi([]string{"j", "k"}, &holdfast.MultiOptions{Reentrant: true}).Lock(context.WithoutCancel(ctx))
			e.wantErr(err, holdfast.ErrDeadlock)
			return nil
		}))
		if acquired := c.events.of(holdfast.Acquired); len(acquired) != 1 {
			e.Errorf("the client acquired %+v, want only the outer lock", acquired)
		}
	})
}

func TestDeadlockOfAContextNamesTheRemedyForBackgroundWork(t *testing.T) {
	inBubble(t, func(e *env) {
		c := e.open(nil)
		e.noErr(c.Do(e.Context(), "k", func(ctx context.Context, _ *holdfast.Lease) error {
			err := c.Do(context.WithoutCancel(ctx), "k", noop)
			e.wantErr(err, holdfast.ErrDeadlock)
			e.wantMessage(err, "holdfast.WithoutLeases")
			return nil
		}))
	})
}
