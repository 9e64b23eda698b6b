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
	switch flag := fields[5][3:]; {
	case flag == "r", flag == "c":
		t.Kind = driver.Read
	case flag == "w":
		t.Kind = driver.Write
	case strings.HasPrefix(flag, "p"):
		permits, _, _ := strings.Cut(flag[1:], "/")
		t.Kind = driver.Permit
		t.Permits, _ = strconv.Atoi(permits)
	}
	expiry, err := strconv.ParseInt(fields[0], 10, 64)
	return t, err == nil && expiry > now/1000
}
