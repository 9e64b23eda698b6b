package drillcmd

import (
	"errors"
	"testing"
	"time"
)

func TestEventIsOneLineWithItsCause(t *testing.T) {
	for cause, text := range map[string]string{
		"connection refused":                 `lock "a:1": store unreachable: dial tcp 127.0.0.1:1: connect: connection refused; check that the server is up and reachable`,
		"no reply within 3s":                 `unlock "a:1": no reply within 3s, the fixed limit of Unlock: store unreachable: context deadline exceeded`,
		"no quorum":                          `lock "a:1": no quorum: 2 of 3 nodes must agree; 127.0.0.1:1: no reply yet`,
		"the connection was closed":          `lock "a:1": store unreachable: outcome unknown: EOF`,
		"the database system is starting up": "store refused for now: the database system is starting up",
		"store unreachable":                  "store unreachable",
	} {
		err := errors.New(text)
		for want, e := range map[string]event{
			"requests began to fail (" + cause + ")":                        interruptedEvent(0, err, time.Second),
			"the store answers again, after 1s (last error: " + cause + ")": recoveredEvent(0, &interruption{pause: time.Second, cause: err}),
		} {
			if got := e.text(); got != "00:00:00  "+want {
				t.Errorf("got %q, want %q", got, want)
			}
			if e.Error != text {
				t.Errorf("the JSON has %q, want the whole error %q", e.Error, text)
			}
		}
	}
}
