package mysqlstore

import (
	"testing"

	"github.com/holdfast-go/holdfast/store/internal/sqlstore/backendtest"
	"github.com/holdfast-go/holdfast/test/testutil"
	"github.com/holdfast-go/holdfast/test/testutil/mysqltest"
	"github.com/holdfast-go/holdfast/test/testutil/servertest"
)

func TestClosedClientKeepsNoConnectionOnASilentNetwork(t *testing.T) {
	t.Parallel()
	link := servertest.NewLink(t, mysqltest.Shared(t).Addr())
	db := mysqltest.Open(t, link.URL(newURL(t)))
	f := newFixture(t, newBackend(db, table{name: "holdfast_locks"}, testutil.Timeout))
	f.release(f.acquire("prepares statements"))
	backendtest.CloseOnSilentNetwork(t, f.Store, db, link)
}
