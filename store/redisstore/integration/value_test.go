package integration

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

func (e *testEnv) valueKey(name string) string {
	if e.hasHashTag() {
		return e.slotPrefix(name) + ":hf:tagged:value"
	}
	return e.slotPrefix(name) + ":hf:value"
}

// TestValueLayout checks the stored form of a value, its age and its notification.
func TestValueLayout(t *testing.T) {
	onServerAndCluster(t, func(e *testEnv) {
		store, key := e.newStore(), e.valueKey("k")
		woken := async(func() error { return store.WaitValue(waitContext(e), "k", 0) })
		e.waitSubscribed(key)
		e.noError(e.newStore().Put(e.Context(), driver.Put{Name: "k", Version: 7, Data: []byte("a b"), TTL: time.Hour}))
		e.noError(nil, <-woken)
		if got := e.Do("GET", key); got != "0000000000000000007 3600000 a b" {
			e.Errorf("the key holds %q", got)
		}
		e.Do("PEXPIRE", key, (20 * time.Minute).Milliseconds())
		if v, err := store.Get(e.Context(), "k"); err != nil || v.Age.Round(10*time.Minute) != 40*time.Minute {
			e.Errorf("Get = %+v, %v; want an age of 40m", v, err)
		}
		if e.pttl(e.prefix+"{hf:values}") < 0 {
			e.Error("the index does not expire")
		}
	})
}

// TestCorruptValue checks that other data at a value's key is reported and left unchanged.
func TestCorruptValue(t *testing.T) {
	onSharedServer(t, func(e *testEnv) {
		store := e.newStore()
		for _, command := range []string{"SET KEY 7", "RPUSH KEY a"} {
			p := driver.Put{Name: command, IfAtMost: 9, Version: 9, Data: []byte("x")}
			e.noError(store.Put(e.Context(), p))
			key := e.valueKey(p.Name)
			e.Do("DEL", key)
			e.Do(commandArgs(command, key)...)
			e.checkUnchanged(strings.TrimPrefix(key, e.prefix), func() {
				if _, err := store.Put(e.Context(), p); !errors.Is(err, driver.ErrCorrupt) || !strings.Contains(err.Error(), key) {
					e.Errorf("Put after %s: %v, want ErrCorrupt with the key", command, err)
				}
			})
		}
		if values, err := store.Values(e.Context()); len(values) > 0 || err != nil {
			e.Errorf("Values = %v, %v; want none", values, err)
		}
	})
}
