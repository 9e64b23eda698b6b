package console_test

import (
	"net/url"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/console"
)

func TestClientPageHasItsHoldsAndWaits(t *testing.T) {
	inBubble(t, func(e *env) {
		ctx, c := e.Context(), e.client("batch")
		e.hold("payroll", "monthly")
		e.queue("payroll", "ahead")
		go c.Mutex("payroll", &holdfast.MutexOptions{Fair: true}).Lock(ctx)
		permits := e.keep(c.Semaphore("encoders", 5, nil).Acquire(ctx, 2))
		e.keep(e.client("other").Semaphore("encoders", 5, nil).Acquire(ctx, 1))
		e.keep(c.Election("scheduler", nil).Campaign(ctx, ""))
		e.pass(7 * time.Second)
		e.start(console.Options{AllowRevoke: true})

		link := e.get("/?q=scheduler").link("client?")
		page := e.get(link).status(200).rows("payroll encoders scheduler").omits("unknown,", "It may")
		page.shows("Client "+c.ID()[:8], "Label batch", "payroll monthly", "mutex 2 7s", "encoders 2 permits 7s", "scheduler leader")
		e.post(page.link("revoke?"), nil).status(303)
		e.wantRevoked(permits)

		e.holdOrders(c, 60)
		e.startWithoutCountOf("payroll")
		next := e.get(link).shows("It may wait for more", "1–50 of 62 holds").omits("revoke?").link("?id=")
		e.get("/client" + next[1:]).shows("51–62")
		e.get("/client?id=00000000").status(200).shows("holds no listed lock", "Waits for This is unknown")
		e.get("/client?id=batch").status(400).shows("not a client ID")
	})
}

func TestLoginReturnsToEveryPage(t *testing.T) {
	inBubble(t, func(e *env) {
		e.start(console.Options{})
		for _, page := range []string{"jobs?q=a", "client?id=0123abcd"} {
			login := e.do(request("POST", "/login", url.Values{"token": {token}, "next": {page}}))
			if to := login.Header().Get("Location"); to != "./"+page {
				t.Errorf("the login for %s leads to %s", page, to)
			}
		}
	})
}
