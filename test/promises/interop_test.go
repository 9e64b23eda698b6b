//go:build unix

package promises

import (
	"context"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/test/harness/scenario"
)

// Another program's owner ID is opaque. Holdfast reports the lock as held, shows the
// owner in a printable form, and never releases the hold.
func TestB177ForeignOwner(t *testing.T) {
	eachStore(t, waiting, func(e *site) {
		r := driver.Request{
			Name: "k", Kind: driver.Mutex, Owner: scenario.SerializedOwner, TTL: e.Sec(30), NotAfter: time.Now().Add(time.Hour),
		}
		g, err := e.Direct().Try(context.Background(), r)
		e.NoErr(err)
		e.CheckForeignHold(func() bool {
			rel, err := e.Direct().Release(context.Background(), g.Hold)
			return err == nil && rel.Freed
		})
	})
}
