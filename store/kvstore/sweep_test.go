package kvstore_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil/kvmem"
	"github.com/holdfast-go/holdfast/store/kvstore"
	"github.com/holdfast-go/holdfast/store/kvstore/internal/state"
)

// causeSweep lets two days pass. It then starts processes that each use one new name, until one
// of them has deleted an idle record.
func causeSweep(t *testing.T, s *kvmem.Server) {
	t.Helper()
	use := func(name string) {
		c := s.Link(ms).Client(t)
		must(t, c.Mutex(name, nil).Do(t.Context(), nothing))
		must(t, c.Close(t.Context()))
	}
	use("z")
	time.Sleep(2 * state.IdleTime)
	for i := 0; s.Item("locks/z").Version != ""; i++ {
		if use(fmt.Sprint("new", i)); i == 1000 {
			t.Fatal("no process deleted the idle record")
		}
	}
}

func TestOnlyIdleRecordsAreDeletedAndTokensGrow(t *testing.T) {
	onServers(t, func(t *testing.T, s *kvmem.Server) {
		const week = 7 * 24 * time.Hour
		store := s.Link(0).Store(t)
		before := acquire(t, store, time.Minute)
		held, ahead, foreign := request(week), request(time.Minute), request(time.Minute)
		held.Name, foreign.Name = "held", "foreign"
		ahead.Name, ahead.Floor = "ahead", time.Now().Add(week).UnixMicro()
		for _, r := range []driver.Request{held, ahead, foreign} {
			_, err := store.Try(t.Context(), r)
			must(t, err)
		}
		s.Edit("locks/foreign", func(item *kvstore.Item) { item.Foreign = &kvstore.Foreign{Owner: "other", TTL: time.Second} })
		for name, ttl := range map[string]time.Duration{"expired": time.Hour, "live": week, "lasting": 0} {
			_, err := store.Put(t.Context(), driver.Put{Name: name, Version: 1, Data: []byte("a"), TTL: ttl})
			must(t, err)
		}
		causeSweep(t, s)
		left := slices.DeleteFunc(s.Keys(), func(key string) bool { return strings.HasPrefix(key, "locks/new") && key != "locks/new0" })
		if want := []string{"locks/ahead", "locks/foreign", "locks/held", "locks/new0", "values/lasting", "values/live"}; !slices.Equal(left, want) {
			t.Errorf("the keys are %q, want %q", left, want)
		}
		if after := acquire(t, s.Link(0).Store(t), time.Minute); after.Token <= before.Token {
			t.Errorf("token %d came after %d", after.Token, before.Token)
		}
	})
}
