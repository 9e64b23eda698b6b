package sqlitestore

import (
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/database"
)

// ErrBusy is matched by the error of a call that timed out waiting for the database, unless a
// stopped process blocks that. The request has not run, and a retry may succeed. The error also
// matches holdfast.ErrUnavailable, or ErrRefused if the call got its turn just too late.
var ErrBusy = database.ErrBusy

var errLate = storeutil.Temporary("%w, and the request's deadline has passed", ErrBusy)
