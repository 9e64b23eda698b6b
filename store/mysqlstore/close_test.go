package mysqlstore

import (
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/backendtest"
	"github.com/holdfast-go/holdfast/store/mysqlstore/mysqltest"
)

func TestClosedClientKeepsNoConnectionOnASilentNetwork(t *testing.T) {
	t.Parallel()
	link := servertest.NewLink(t, mysqltest.Shared(t).Addr())
	db := mysqltest.Open(t, link.URL(newURL(t)))
	f := newFixture(t, newBackend(db, table{name: "holdfast_locks"}, testutil.Timeout))
	f.release(f.acquire("prepares statements"))
	backendtest.CloseOnSilentNetwork(t, f.Store, db, link)
}
