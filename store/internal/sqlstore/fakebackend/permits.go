package fakebackend

import (
	"fmt"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
)

// TenPermits returns a read of a semaphore with a capacity of 10, and tickets of the owners 0, 1,
// and so on.
func TenPermits(used int, tickets ...int) (_ sqlstore.Usage, front []sqlstore.Ticket) {
	for i, permits := range tickets {
		front = append(front, sqlstore.Ticket{Owner: fmt.Sprint(i), Kind: driver.Permit, Permits: permits, Capacity: 10})
	}
	cover := sqlstore.Row{State: sqlstore.Shared, Owner: sqlstore.CoverOwner(10), Left: time.Hour, Permits: used}
	return sqlstore.Usage{Row: cover, First: sqlstore.Row{Owner: "holder"}}, front
}
