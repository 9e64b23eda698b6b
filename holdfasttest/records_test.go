package holdfasttest_test

import (
	"errors"
	"testing"
	"testing/synctest"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/holdfasttest"
)

func TestLoseOpensALatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		lab := holdfasttest.New()
		defer lab.Close()
		latch := lab.Client(nil).Latch("k", nil)
		if set, err := latch.Set(t.Context(), 2); !set {
			t.Fatal(err)
		}
		if !lab.Lose("k") || lab.Lose("k") {
			t.Fatal("Lose did not report the latch exactly once")
		}
		if err := latch.Wait(t.Context()); !errors.Is(err, holdfast.ErrNotHeld) {
			t.Errorf("Wait = %v, want ErrNotHeld", err)
		}
	})
}
