//go:build linux || darwin || freebsd

package sqlitestore

import (
	"math"
	"testing"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/database"
)

func TestLookupKeepsCommasAndLargeNumbers(t *testing.T) {
	s := testStore(t, privateDir(t).Path)
	odb, err := s.currentDB(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	want := hold{
		owner: "a,\x00\xffb", kind: driver.Mutex, state: held, token: maxToken, client: odb.liveness.ID,
		boot: "\xff,\x00,", expires: math.MaxInt64, ttl: 7,
	}
	var got lockRecord
	err = odb.change(t.Context(), database.Routine, "n", func(c *change) (err error) {
		if err = c.insert("insert_hold", want); err == nil {
			got, err = lookup(c.q, "n")
		}
		return err
	})
	if err != nil || got.hold != want {
		t.Errorf("lookup = %+v, %v; want %+v", got.hold, err, want)
	}
}
