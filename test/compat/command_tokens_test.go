//go:build linux || darwin || freebsd

package compat

import (
	"fmt"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// The epoch is added to the store's token, and selects no other locks.
func testEpoch(t *testing.T, c cli) {
	c.url = hashKind.start(t).url
	holder := cli{c.bin, c.url + "&epoch=200"}.hold(t, "job")
	shown := c.show(t, "job")
	checkFields(t, shown, "place:string")
	checkFields(t, holder.event(t, "acquired"), fmt.Sprint("token_string=", 200<<53+int64(shown["token"].(float64))))
}

func testClaims(t *testing.T, c cli) {
	s := quorumKind.start(t)
	c.url = s.url
	// A client that respects a claim starts its window, here of ten minutes.
	const claim = "app:{app:claimed}:hf:claim"
	for _, server := range s.servers {
		server.Do("SET", claim, "0 600000 other:1", "EX", 3600)
	}
	c.request(t, "claimed")
	testutil.Eventually(t, "the window starts", func() bool {
		return slices.ContainsFunc(s.servers, func(server *redistest.Server) bool {
			left := server.Do("TTL", claim).(int64)
			return left > 0 && left <= 600
		})
	})
	if !testutil.Soak { // A waiter claims only after two seconds.
		return
	}
	for _, server := range s.servers {
		server.Do("ACL", "SETUSER", "default", "resetchannels") // makes waiters poll
	}
	token := c.hold(t, "job").token(t)
	// One node lacks the hold, as a slow one may in any case. With two, the waiter would get the lock.
	if !slices.ContainsFunc(s.servers, func(server *redistest.Server) bool { return server.Do("EXISTS", "app:job") == int64(0) }) {
		s.servers[0].Do("DEL", "app:job")
	}
	c.request(t, "job")
	form := regexp.MustCompile(`^\d+ \d+ [^:]+:`)
	pollCommand(t, "the overtaken waiter claims the lock", func() bool {
		token = max(token, time.Now().UnixMicro()) + 1e6 // The waiter may have seen its own vote on the free node.
		s.raiseCounter(t, "job", token)
		return slices.ContainsFunc(s.servers, func(server *redistest.Server) bool {
			return form.MatchString(fmt.Sprint(server.Do("GET", "app:{app:job}:hf:claim")))
		})
	})
}
