package mysqlstore

import (
	"testing"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/backendtest"
)

func TestValues(t *testing.T) { backendtest.Values(t, placeAt(t, newURL(t))) }

// Without autocommit, the statements match no rows, which must not be taken for a result.
func TestValuesAfterAutocommitIsTurnedOff(t *testing.T) {
	url := newURL(t)
	withoutAutocommit := func() *fixture {
		f := openDSN(t, url, "")
		f.backend.db.SetMaxOpenConns(1)
		_, err := f.init().backend.db.Exec("SET autocommit = 0")
		check(t, err)
		return f
	}
	_, err := withoutAutocommit().Put(t.Context(), driver.Put{Name: "a", Version: 1, Data: []byte("x")})
	check(t, err)
	if v, err := withoutAutocommit().Get(t.Context(), "a"); v.Version != 1 {
		t.Errorf("Get returned %+v, %v, want version 1", v, err)
	}
}
