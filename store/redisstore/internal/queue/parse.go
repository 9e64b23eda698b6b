package queue

import (
	"strconv"
	"strings"

	"github.com/holdfast-go/holdfast/driver"
)

// ParseTicket decodes a member of a lock's queue; see ticket.lua. It returns false unless the
// member is the text of a ticket that is unexpired at now, in server microseconds.
func ParseTicket(member string, now int64) (driver.Ticket, bool) {
	fields := strings.Fields(member)
	if len(fields) < 6 || len(fields[5]) < 3 {
		return driver.Ticket{}, false
	}
	t := driver.Ticket{Kind: driver.Mutex, Owner: fields[4]}
	switch fields[5][3:] {
	case kindFlags[driver.Read], "c":
		t.Kind = driver.Read
	case kindFlags[driver.Write]:
		t.Kind = driver.Write
	}
	expiry, err := strconv.ParseInt(fields[0], 10, 64)
	return t, err == nil && expiry > now/1000
}
