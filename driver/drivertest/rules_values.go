package drivertest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

var values = promise{"values", []rule{
	{"stored", "a value has the bytes and the version that were written, and outlives its client", valuesStored},
	{"condition", "Put writes only if the stored version is at most IfAtMost, so a late Put changes nothing", valuesCondition},
	{"race", "of concurrent Puts with one IfAtMost, exactly one returns its own value", valuesRace},
	{"age", "Age counts from the latest write, and is never too high", valuesAge},
	{"clock", "Now returns the zero time, or a wall clock that advances", valuesClock},
	{"holds", "values and holds of one name do not affect each other", valuesAndHolds},
	{"wait", "WaitValue returns once the version differs, however many calls wait", valuesWait},
	{"wait-ends", "WaitValue returns ctx's error when that is done, and ErrClosed after Close", valuesWaitEnds},
	{"list", "names that differ in any byte have different values, which Values lists in order", valuesList},
}}

// values returns c as a ValueStore. It skips the case if the store has no values.
func (c *client) values() driver.ValueStore {
	c.e.Helper()
	s, ok := c.Store.(driver.ValueStore)
	if !ok || c.e.profile.Values == driver.NoValues {
		c.e.Skip("not applicable: the store has no values")
	}
	return s
}

func newPut(name string, ifAtMost, version int64, data string) driver.Put {
	return driver.Put{Name: name, IfAtMost: ifAtMost, Version: version, Data: []byte(data), TTL: time.Hour}
}

func isValueOf(v driver.Value, p driver.Put) bool {
	return v.Version == p.Version && bytes.Equal(v.Data, p.Data)
}

// checkPut sends p, and checks that the value of want is stored afterwards.
func (c *client) checkPut(p, want driver.Put) {
	c.e.Helper()
	v, err := c.values().Put(c.e.ctx, p)
	if err != nil || !isValueOf(v, want) {
		c.e.fatalf("Put of version %d if at most %d returned version %d, %.40q, %v; want version %d, %.40q",
			p.Version, p.IfAtMost, v.Version, v.Data, err, want.Version, want.Data)
	}
	c.checkValue(want)
}

func (c *client) checkValue(want driver.Put) driver.Value {
	c.e.Helper()
	v, err := c.values().Get(c.e.ctx, want.Name)
	if err != nil || !isValueOf(v, want) {
		c.e.fatalf("Get(%q) returned version %d, %.40q, %v; want version %d, %.40q", want.Name, v.Version, v.Data, err, want.Version, want.Data)
	}
	return v
}

func valuesStored(e *env) {
	name, writer := e.newName(), e.newClient()
	e.first.checkValue(driver.Put{Name: name})
	p := driver.Put{Name: name, Version: 1}
	for i := range driver.MaxValueBytes {
		p.Data = append(p.Data, byte(i))
	}
	for _, p.TTL = range []time.Duration{0, driver.MinValueTTL, driver.MaxValueTTL, 0} {
		p.IfAtMost, p.Version, p.Data = p.Version, p.Version+1, append(p.Data[1:], p.Data[0])
		writer.checkPut(p, p)
		e.first.checkValue(p)
	}
	writer.close()
	e.newClient().checkValue(p)
}

func valuesCondition(e *env) {
	other := e.newClient()
	// The larger versions are equal as floating-point numbers, and the smaller ones are out of
	// order as strings.
	for _, v := range []int64{9, 1 << 53, math.MaxInt64 - 2} {
		name := e.newName()
		first, second := newPut(name, 0, v, "first"), newPut(name, v, v+1, "second")
		e.first.checkPut(first, first)
		e.first.checkPut(first, first)
		other.checkPut(second, second)
		e.first.checkPut(first, second)
		e.first.checkPut(newPut(name, v, v, "earlier"), second)
		again, later := newPut(name, v+1, v+1, "again"), newPut(name, v+2, v+2, "later")
		e.first.checkPut(again, again)
		other.checkPut(later, later)
		if e.profile.Values == driver.AtomicValues {
			e.first.checkPut(newPut(name, v+1, v+2, "rival"), later)
		}
	}
}

// atomicValues skips the case unless the store has AtomicValues.
func (e *env) atomicValues() {
	e.Helper()
	if e.profile.Values != driver.AtomicValues {
		e.Skip("not applicable: the store has no atomic values")
	}
}

func valuesRace(e *env) {
	e.atomicValues()
	name, clients := e.newName(), []*client{e.first, e.newClient(), e.newClient()}
	for version := range int64(4) {
		puts, replies := make([]driver.Put, 6), make([]driver.Value, 6)
		var wg sync.WaitGroup
		for i := range puts {
			puts[i] = newPut(name, version, version+1, fmt.Sprint(i))
			s := clients[i%len(clients)].values()
			wg.Go(func() {
				var err error
				if replies[i], err = s.Put(e.ctx, puts[i]); err != nil {
					e.errorf("Put failed: %v", err)
				}
			})
		}
		wg.Wait()
		stored, _ := e.first.values().Get(e.ctx, name)
		for i, v := range replies {
			if v.Version != version+1 || !bytes.Equal(v.Data, stored.Data) {
				e.fatalf("Put %d returned version %d, %q, but version %d, %q is stored", i, v.Version, v.Data, stored.Version, stored.Data)
			}
		}
	}
}

func valuesAge(e *env) {
	e.atomicValues()
	name, other := e.newName(), e.newClient()
	p := newPut(name, 0, 1, "a")
	age := func(written interval) time.Duration {
		e.Helper()
		v := other.checkValue(p)
		if limit := time.Since(written.from) + e.tolerance(); v.Age < 0 || v.Age > limit {
			e.fatalf("Age is %v, want 0 to %v", v.Age, limit)
		}
		return v.Age
	}
	written := timed(func() { e.first.checkPut(p, p) })
	// A store may count in whole seconds.
	for limit := written.to.Add(2*time.Second + e.slack); age(written) < e.unit/2; e.sleep(e.unit / 4) {
		if time.Now().After(limit) {
			e.fatalf("Age is still below %v after %v", e.unit/2, time.Since(written.to))
		}
	}
	e.first.checkPut(p, p)
	if got := age(written); got < e.unit/2-e.tolerance() {
		e.errorf("Age fell to %v after a duplicate", got)
	}
	p = newPut(name, 1, 2, "b")
	age(timed(func() { e.first.checkPut(p, p) }))
}

func valuesClock(e *env) {
	s, name := e.first.values(), e.newName()
	now := func() time.Time {
		t, err := s.Now(e.ctx, name)
		if err != nil || !t.IsZero() && time.Since(t).Abs() > 10*time.Minute {
			e.fatalf("Now returned %v, %v at %v", t, err, time.Now())
		}
		return t
	}
	first := now()
	e.sleep(e.unit / 4)
	if second := now(); !second.IsZero() && second.Sub(first) < e.unit/4-e.tolerance() {
		e.errorf("Now returned %v, and %v later %v", first, e.unit/4, second)
	}
}

func valuesAndHolds(e *env) {
	name := e.newName()
	first, second := newPut(name, 0, 1, "a"), newPut(name, 1, 2, "b")
	e.first.checkPut(first, first)
	g := e.first.mustAcquire(name, e.longTTL)
	e.first.checkValue(first)
	e.first.checkPut(second, second)
	e.first.mustRenew(g.Hold, e.longTTL)
	e.first.mustRelease(g.Hold)
	e.first.checkValue(second)
	if hs, err := e.first.Inspect(e.ctx, name); len(hs) > 0 || err != nil {
		e.errorf("Inspect returned %+v, %v for a name that has only a value", hs, err)
	}
	e.checkTokenAbove(e.first.mustBeFree(name), g.Last)
}

// checkAwaits checks that concurrent calls of wait block until change has made done true.
func (e *env) checkAwaits(wait func(context.Context) error, change func(), done func() bool) {
	e.Helper()
	var wg sync.WaitGroup
	ctx, cancel := context.WithCancel(e.ctx)
	defer wg.Wait()
	defer cancel()
	results := make(chan error, 2)
	for range cap(results) {
		wg.Go(func() {
			var err error
			for calls := 0; err == nil && (calls == 0 || !done()); calls++ {
				if err = wait(ctx); calls > 100 {
					err = errors.New("returned again and again although nothing changed")
				}
			}
			results <- err
		})
	}
	e.sleep(e.unit / 10)
	change()
	e.checkReturns("the wait", e.slack+e.tolerance(), func() error { return errors.Join(<-results, <-results) })
}

func valuesWait(e *env) {
	name, other := e.newName(), e.newClient()
	s := other.values()
	for version := range int64(2) {
		p := newPut(name, version, version+1, "a")
		wait := func(ctx context.Context) error { return s.WaitValue(ctx, name, version) }
		e.checkAwaits(wait, func() { e.first.checkPut(p, p) }, func() bool {
			v, _ := s.Get(e.ctx, name)
			return v.Version > version
		})
		e.checkReturns("WaitValue after the change", e.slack+e.tolerance(), func() error { return wait(e.ctx) })
	}
}

// checkWaitEnds checks that wait, a method of c, ends with its context and with c.
func (e *env) checkWaitEnds(c *client, wait func(context.Context) error) {
	e.Helper()
	check := func(ctx context.Context, want error) func() error {
		return func() error {
			var err error
			for range maxWaits {
				if err = wait(ctx); err != nil {
					break
				}
			}
			if !errors.Is(err, want) {
				return fmt.Errorf("returned %v, want %v", err, want)
			}
			return nil
		}
	}
	ctx, cancel := context.WithTimeout(e.ctx, e.unit/10)
	defer cancel()
	e.checkReturns("the wait", e.unit+e.slack, check(ctx, context.DeadlineExceeded))
	closed := make(chan struct{})
	defer func() { <-closed }()
	time.AfterFunc(e.unit/10, func() {
		defer close(closed)
		c.close()
	})
	e.checkReturns("the wait", e.unit+e.slack, check(e.ctx, driver.ErrClosed))
}

func valuesWaitEnds(e *env) {
	name, other := e.newName(), e.newClient()
	s := other.values()
	e.checkWaitEnds(other, func(ctx context.Context) error { return s.WaitValue(ctx, name, 0) })
}

// checkEventually checks that a list that may omit recent changes becomes right.
func (e *env) checkEventually(check func() error) {
	e.Helper()
	limit := time.Now().Add(e.slack)
	for err := check(); err != nil; err = check() {
		if !time.Now().Before(limit) {
			e.fatalf("%v", err)
		}
		e.sleep(e.unit / 10)
	}
}

func valuesList(e *env) {
	longest := driver.MaxNameBytes
	if e.profile.MaxName > 0 {
		longest = e.profile.MaxName
	}
	prefix := strings.Repeat("x", longest-1)
	names := append(slices.Clone(confusableNames), prefix+"0", prefix+"1")
	s := e.first.values()
	for _, name := range names {
		if v, err := s.Put(e.ctx, newPut(name, 0, 1, name)); err != nil || string(v.Data) != name {
			e.fatalf("the first Put for %q returned %q, %v", name, v.Data, err)
		}
	}
	slices.Sort(names)
	other := e.newClient().values()
	e.checkEventually(func() error {
		all, err := other.Values(e.ctx)
		if !slices.EqualFunc(all, names, func(v driver.Value, name string) bool {
			return v.Name == name && isValueOf(v, newPut(name, 0, 1, name))
		}) {
			return fmt.Errorf("the list has %d values (error: %v), which are not the %d written ones in byte order", len(all), err, len(names))
		}
		return nil
	})
}
