package drillcmd

import (
	"fmt"
	"strings"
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

	ago   time.Duration // how long before its report it happened
	cause string        // a few words that replace Error in the text
}

func (e event) text() string {
	text := e.Time.Format(time.TimeOnly) + "  " + e.Message
	if e.cause != "" {
		text += " (" + e.cause + ")"
	}
	return text
}

// briefCause returns the cause in an error of the form "operation: kind: cause; remedy". The remedy
// is of no use to an operator who has stopped the server. It reads the text, because some errors
// keep nothing else of their cause.
func briefCause(err error) string {
	text, _, _ := strings.Cut(err.Error(), "; ")
	parts := strings.Split(text, ": ")
	for _, part := range parts {
		// These say more than the details that follow them.
		if strings.HasPrefix(part, "no reply within ") || part == holdfast.ErrNoQuorum.Error() {
			cause, _, _ := strings.Cut(part, ", ")
			return cause
		}
	}
	if strings.HasSuffix(text, "EOF") {
		return "the connection was closed"
	}
	return parts[len(parts)-1]
}

func interruptedEvent(ago time.Duration, cause error, slow time.Duration) event {
	if cause == nil {
		return event{Event: "interrupted", ago: ago, Message: fmt.Sprintf("requests began to take more than %v", slow)}
	}
	return event{Event: "interrupted", ago: ago, Message: "requests began to fail", Error: cause.Error(), cause: briefCause(cause)}
}

func recoveredEvent(ago time.Duration, i *interruption) event {
	e := event{Event: "recovered", ago: ago, Duration: lockjson.Seconds(i.pause), Message: "the store answers again, after " + pauseText(i.pause)}
	if i.cause != nil {
		e.Error = i.cause.Error()
		e.cause = "last error: " + briefCause(i.cause)
	}
	return e
}
