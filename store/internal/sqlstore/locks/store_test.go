package locks

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"testing"
	"testing/synctest"
	"time"
	"weak"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/fakebackend"
)

func run(t *testing.T, test func(*testing.T, *Store, *fakebackend.Backend)) {
	synctest.Test(t, func(t *testing.T) {
		f := fakebackend.New(t)
		s := New(f, driver.Profile{})
		defer s.Close(t.Context())
		test(t, s, f)
	})
}

func try(s *Store, name string) func(context.Context) error {
	return func(ctx context.Context) error {
		_, err := s.Try(ctx, driver.Request{Name: name, Kind: driver.Mutex})
		return err
	}
}

func TestTriesOfAHeldNameShareARefusal(t *testing.T) {
	run(t, func(t *testing.T, s *Store, f *fakebackend.Backend) {
		fakebackend.Start(t, time.Second, nil, try(s, "first"))
		for _, owner := range append(slices.Repeat([]string{"other"}, 200), "holder", "other") {
			go func() {
				_, err := s.Try(t.Context(), driver.Request{Name: "held", Kind: driver.Mutex, Owner: owner})
				busy, refused := errors.AsType[*driver.Busy](err)
				if owner == "holder" && err != nil || owner != "holder" && (!refused || busy.Owner != "holder") {
					t.Errorf("the request of %q returned %v", owner, err)
				}
			}()
			synctest.Wait()
		}
		f.Want("write", time.Minute, 1, 1, 1)
	})
}

func TestReleasesWithoutGrantsHaveOwnBatches(t *testing.T) {
	run(t, func(t *testing.T, s *Store, f *fakebackend.Backend) {
		for i, token := range []int64{1, 0, 1, 0} {
			fakebackend.Start(t, time.Second, nil, func(ctx context.Context) error {
				_, err := s.Release(ctx, driver.Hold{Name: fmt.Sprint(i), Token: token})
				return err
			})
		}
		if sizes := f.Drain("write", time.Second); !slices.Equal(slices.Sorted(slices.Values(sizes)), []int{1, 1, 2}) {
			t.Errorf("the statements had the sizes %v", sizes)
		}
	})
}

func TestRenewalChunks(t *testing.T) {
	run(t, func(t *testing.T, s *Store, f *fakebackend.Backend) {
		holds := make([]driver.Hold, 10_000)
		for i := range holds {
			holds[i] = driver.Hold{Name: fmt.Sprint(i), TTL: time.Duration(i)}
		}
		sent, renewed := time.Now(), 0
		s.Renew(t.Context(), holds, func(i int, v driver.Validity, err error) {
			if err == nil && v.Sent.Equal(sent) && v.TTL == holds[i].TTL {
				renewed++
			}
		})
		if renewed != len(holds) {
			t.Errorf("%d holds were renewed", renewed)
		}
		f.Want("write", 0, slices.Repeat([]int{500}, 20)...)
	})
}

func TestSweepsStopWhenIdle(t *testing.T) {
	run(t, func(t *testing.T, s *Store, f *fakebackend.Backend) {
		for range 2 {
			f.Want("sweep", time.Hour)
			fakebackend.Start(t, time.Second, nil, try(s, "a"))
			f.Want("sweep", time.Hour, slices.Repeat([]int{1}, passesAfterUse+1)...)
		}
	})
}

func TestSweeperLetsAnAbandonedStoreGo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := fakebackend.New(t)
		s := New(f, driver.Profile{})
		if err := try(s, "a")(t.Context()); err != nil {
			t.Fatal(err)
		}
		ref := weak.Make(s)
		f.Want("sweep", time.Second, 1)
		if runtime.GC(); ref.Value() != nil {
			t.Error("the store is still reachable")
		}
		f.Want("sweep", time.Hour)
	})
}
