package queue

import (
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/transport"
)

// ParseTicket decodes a member of a lock's queue; see ticket.lua. It returns false unless the
// member is the text of a ticket that is unexpired by clock.
func ParseTicket(member string, clock *transport.ServerClock) (driver.Ticket, bool) {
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
	if len(fields) > 8 {
		t.Since = parseTime(fields[8], clock)
	}
	return t, err == nil && expiry > clock.Now()/1000
}

// ParseNote is like ParseTicket for a member of a lock's notes and its score; see note.lua.
func ParseNote(member string, expiry int64, clock *transport.ServerClock) (driver.Ticket, bool) {
	owner, since, ok := strings.Cut(member, " ")
	return driver.Ticket{Kind: driver.Mutex, Owner: owner, Since: parseTime(since, clock)}, ok && expiry > clock.Now()/1000
}

func parseTime(millis string, clock *transport.ServerClock) time.Time {
	ms, err := strconv.ParseInt(millis, 10, 64)
	if err != nil {
		return time.Time{}
	}
	return clock.Local(ms * 1000)
}
