package record_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/record"
)

func (e *env) requestStore() (*client, *record.Store) {
	c := e.open()
	s, err := admin.Of(c.Client).JobRecords("g/a")
	e.must(err)
	return c, s
}

func TestStoredFormatOfRequests(t *testing.T) {
	inBubble(t, func(e *env) {
		c, s := e.requestStore()
		r := record.RunRequest{
			ID: "i", By: "b", State: "failed", Replica: "x", Host: "h", PID: 9, Claimed: time.Now().UTC(), Code: 3, Ran: 5, Text: "t", Output: "o",
		}
		e.must(s.UpdateRequests(e.Context(), "g/a", 0, func([]record.RunRequest, time.Duration) []record.RunRequest { return []record.RunRequest{r} }))
		e.must(s.Notify(e.Context(), "g", record.Notice{Job: "g/a", ID: "i"}, 0))
		for name, want := range map[string]string{
			"holdfast:inbox:g": `{"kind":"inbox","notices":[{"job":"g/a","id":"i"}]}`,
			"holdfast:run:g/a": `{"kind":"requests","requests":[{"id":"i","by":"b","state":"failed","replica":"x","host":"h","pid":9,` +
				`"claimed":"2000-01-01T00:00:00Z","code":3,"ran_ns":5,"text":"t","output":"o"}]}`,
		} {
			if v, err := c.net.Get(e.Context(), name); string(v.Data) != want {
				e.Errorf("%s is %s, %v", name, v.Data, err)
			}
		}
		if listed, err := admin.Of(c.Client).Records(e.Context()); len(listed) > 0 || err != nil {
			e.Errorf("the list is %+v, %v", listed, err)
		}
	})
}

func TestRequestsAndNoticesFitAValueAndExpire(t *testing.T) {
	inBubble(t, func(e *env) {
		c, s := e.requestStore()
		escaped := strings.Repeat("<", record.MaxOutput) // six bytes each in JSON
		for i := range 30 {
			r := record.RunRequest{ID: fmt.Sprint(i), Output: escaped}
			e.must(s.UpdateRequests(e.Context(), "g/a", 0, func(all []record.RunRequest, _ time.Duration) []record.RunRequest {
				return slices.Insert(all, 0, r)
			}))
			e.must(s.Notify(e.Context(), "g", record.Notice{Job: escaped[:250], ID: r.ID}, 0))
		}
		values, err := c.net.Values(e.Context())
		e.must(err)
		for _, v := range values {
			if len(v.Data) > driver.MaxValueBytes || !strings.Contains(string(v.Data), `"29"`) {
				e.Errorf("%s has %d bytes: %.80s", v.Name, len(v.Data), v.Data)
			}
		}
		time.Sleep(record.IdleTTL + time.Minute)
		if left, err := c.net.Values(e.Context()); len(values) != 2 || len(left) > 0 {
			e.Errorf("of %d values, %d are left: %v", len(values), len(left), err)
		}
	})
}
