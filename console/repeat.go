package console

import (
	"crypto/sha256"
	"net/http"
	"sync"
	"time"
)

// repeatTime is how long the console remembers a confirmation that has succeeded.
const repeatTime = time.Minute

// An attempt is the first request that has sent a form.
type attempt struct {
	done chan struct{} // closed once next is set
	next string        // the page that it led to; empty if it failed
}

// attempts has the attempts in progress and the recent successes, by a hash of their forms.
type attempts struct{ sync.Map }

// handleOnce calls handle, unless the request repeats a confirmation that has succeeded. A browser
// shows only the reply to the second of two clicks, which would find nothing left to change.
func (x *exchange) handleOnce(handle func(*exchange)) {
	if x.r.Method != http.MethodPost || !x.r.Form.Has("confirmation") {
		handle(x)
		return
	}
	key := sha256.Sum256([]byte(x.path + "?" + x.r.Form.Encode()))
	own := &attempt{done: make(chan struct{})}
	if next := x.attempts.begin(key, own); next != "" {
		x.w.Header().Set("Location", next)
		x.w.WriteHeader(http.StatusSeeOther)
		return
	}
	defer func() { x.attempts.end(key, own, x.w.Header().Get("Location")) }()
	handle(x)
}

// begin waits for an earlier attempt, and returns where that has led. Otherwise it registers own.
func (all *attempts) begin(key [sha256.Size]byte, own *attempt) (next string) {
	for {
		found, repeated := all.LoadOrStore(key, own)
		if !repeated {
			return ""
		}
		earlier := found.(*attempt)
		if <-earlier.done; earlier.next != "" {
			return earlier.next
		}
	}
}

func (all *attempts) end(key [sha256.Size]byte, own *attempt, next string) {
	defer close(own.done)
	if own.next = next; next == "" {
		all.Delete(key)
		return
	}
	time.AfterFunc(repeatTime, func() { all.Delete(key) })
}
