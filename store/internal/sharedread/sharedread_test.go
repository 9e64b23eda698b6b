package sharedread

import (
	"context"
	"errors"
	"maps"
	"testing"
	"testing/synctest"
	"time"
)

func TestSharesOnlyLaterSuccessfulReads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var g Group[int]
		reads, results := 0, make(chan int)
		read := func() (int, error) {
			time.Sleep(time.Second)
			if reads++; reads == 2 {
				return reads, errors.New("no reply")
			}
			return reads, nil
		}
		for range 100 {
			go func() {
				n, _ := g.Do(t.Context(), "a", read)
				results <- n
			}()
			synctest.Wait()
		}
		got := map[int]int{}
		for range 100 {
			got[<-results]++
		}
		if want := map[int]int{1: 1, 2: 1, 3: 98}; !maps.Equal(got, want) {
			t.Errorf("callers by read: got %v, want %v", got, want)
		}
		if len(g.byKey) > 0 {
			t.Errorf("%d keys were left behind", len(g.byKey))
		}
	})
}

func TestSlowReadBlocksNeitherOtherKeysNorCancellation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var g Group[int]
		reply := make(chan int)
		defer close(reply)
		go g.Do(t.Context(), "a", func() (int, error) { return <-reply, nil })
		synctest.Wait()
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		read := func() (int, error) { return 0, ctx.Err() }
		if _, err := g.Do(ctx, "b", read); err != nil {
			t.Errorf("another key: %v", err)
		}
		if _, err := g.Do(ctx, "a", read); err != context.DeadlineExceeded {
			t.Errorf("the same key: %v", err)
		}
	})
}
