package drillcmd

import (
	"fmt"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/output/lockjson"
)

// An event is a line of the drill's output.
type event struct {
	Time     time.Time `json:"time"`
	Event    string    `json:"event"`
	Name     string    `json:"name,omitempty"`
	Duration *float64  `json:"duration,omitempty"`
	Message  string    `json:"message"`
	Error    string    `json:"error,omitempty"`

	ago time.Duration // how long before its report it happened
}

func interruptedEvent(ago time.Duration, cause error, slow time.Duration) event {
	if cause == nil {
		return event{Event: "interrupted", ago: ago, Message: fmt.Sprintf("requests began to take more than %v", slow)}
	}
	return event{Event: "interrupted", ago: ago, Message: "requests began to fail", Error: cause.Error()}
}

func recoveredEvent(ago time.Duration, i *interruption) event {
	e := event{Event: "recovered", ago: ago, Duration: lockjson.Seconds(i.pause), Message: "the store answers again, after " + pauseText(i.pause)}
	if i.cause != nil {
		e.Error = i.cause.Error()
	}
	return e
}

func stalledEvent(d time.Duration) event {
	return event{Event: "stalled", ago: d, Duration: lockjson.Seconds(d), Message: "the drill itself stood still for " + seconds(d)}
}

func tokenEvent(lease *holdfast.Lease, floor int64) event {
	return event{Event: "token_back", Name: lease.Name(), Message: fmt.Sprintf("a token went back from %d to %d", floor, lease.Token())}
}
