package record_test

import (
	"context"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
)

// The current tick's call starts after the release, so the outdated one always gets the lock first.
func TestOutdatedTickGivesWayToTheCurrentOne(t *testing.T) {
	inBubble(t, func(e *env) {
		first, err := e.open().tick(holdfast.OnceOptions{}).Start(e.Context())
		e.must(err)
		time.Sleep(time.Hour)
		outdated := e.open().tick(holdfast.OnceOptions{})
		waiting := e.start(func(context.Context) error {
			e.wantRun(outdated, false)
			return nil
		})
		time.Sleep(90 * time.Minute)
		e.must(first.Unlock())
		time.Sleep(500 * time.Millisecond)
		e.wantRun(e.open().tick(holdfast.OnceOptions{}), true)
		e.must(waiting.wait())
	})
}
